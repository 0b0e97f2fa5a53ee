---
- name: Release the run lock
  evnode.sequencer_ha.run_lock:
    state: absent
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
  register: lock_released
  ignore_errors: true # must not hide the result of the run; the next run takes over a stale lock
