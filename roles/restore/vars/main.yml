---
restore_needs_binary: "{{ not restore_checked.has_binary }}"
# A restore that was interrupted after its commit only has to start the sequencer.
restore_is_committed: "{{ restore_checked.mode == 'single' }}"
