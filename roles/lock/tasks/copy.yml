---
# A copy can take hours, and must block neither a rollback nor an outage recovery.
- name: Mark the run lock as {{ lock_state }}
  evnode.sequencer_ha.run_lock:
    state: "{{ lock_state }}"
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
  when: lock_is_required

# Such a member may be rebooting, and has no lock until the next renewal.
- name: Mark the run lock on the members that have no part in the copy as {{ lock_state }}
  evnode.sequencer_ha.run_lock:
    state: "{{ lock_state }}"
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
  failed_when: false
  ignore_unreachable: true
  any_errors_fatal: false # it would override ignore_unreachable
  when: not lock_is_required
