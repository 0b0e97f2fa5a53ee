---
- name: Start the member and wait for the sync
  evnode.sequencer_ha.member:
    state: joined
    client: "{{ evnode_execution_client | default(omit, true) }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  throttle: 1 # never two members down at the same time
  register: restart_rejoined
  vars:
    stage_host_done: has restarted, and is in sync.
