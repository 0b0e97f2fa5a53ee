---
- name: "Run the handover: stop, agree on the last block, commit, start"
  evnode.sequencer_ha.handover:
    to: "{{ raft_bootstrap_to }}"
    run: "{{ discovery_chain.run }}-{{ raft_bootstrap_to }}"
    key: "{{ discovery_handover_key }}"
    member: "{{ inventory_hostname }}"
    members: "{{ raft_bootstrap_members }}"
    port: "{{ raft_bootstrap_cluster.handover_port }}"
    away: "{{ discovery_chain.away if raft_bootstrap_to == 'single' else 0 }}"
    trust: "{{ raft_bootstrap_trust }}"
    planned: "{{ raft_bootstrap_planned }}"
    client_unit: "{{ evnode_client_unit }}"
    floor: "{{ raft_bootstrap_floor }}"
    profile: "{{ evnode_node }}"
    raft_dir: "{{ raft_bootstrap_cluster.raft_dir }}"
    cluster: "{{ raft_bootstrap_cluster.number }}"
    intake_ports: "{{ evnode_intake_ports }}"
    health: "{{ evnode_block_timeout }}"
  register: raft_bootstrap_handover
  ignore_errors: true # the results are evaluated together, the sequencer's first
