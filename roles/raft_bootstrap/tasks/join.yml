---
- name: Start the member and wait for the sync
  evnode.sequencer_ha.member:
    state: joined
    program: "{{ raft_bootstrap_program | default(omit, true) }}"
    program_sha256: "{{ raft_bootstrap_program_sha256 }}"
    leader_too: "{{ raft_bootstrap_leader_too }}"
    client: "{{ evnode_execution_client | default(omit, true) }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_patience }}"
  throttle: 1 # never two members down at the same time
