---
# A copy can take hours, and must block neither a rollback nor an outage recovery.
- name: Mark the run lock as {{ lock_state }}
  evnode.sequencer_ha.run_lock:
    state: "{{ lock_state }}"
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
  register: lock_marked
  # A member that has no part in the copy may be rebooting, and has no lock until the next renewal.
  failed_when: lock_is_required and lock_marked is failed
  ignore_unreachable: "{{ not lock_is_required }}"
