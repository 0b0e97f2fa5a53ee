---
# Unlike the lock, this marker outlives the run, and suspends self-repair until a run finishes or reverts the change.
- name: Record the change as {{ lock_change_state }}
  evnode.sequencer_ha.run_lock:
    state: "{{ lock_change_state }}"
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    changes: "{{ lock_changes }}"
