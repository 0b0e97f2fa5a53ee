---
restore_needs_binary: "{{ restore_checked.needs_upload }}"
# A restore that was interrupted after its commit only has to start the sequencer.
restore_is_committed: "{{ restore_checked.mode == 'single' }}"
