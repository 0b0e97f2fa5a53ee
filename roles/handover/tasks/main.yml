---
- name: "Run the handover: stop, agree on the last block, commit, start"
  evnode.sequencer_ha.handover:
    to: "{{ handover_to }}"
    run: "{{ discovery_chain.run }}-{{ handover_to }}"
    key: "{{ discovery_handover_key }}"
    member: "{{ inventory_hostname }}"
    members: "{{ handover_members }}"
    port: "{{ handover_cluster.handover_port }}"
    away: "{{ discovery_chain.away if handover_to == 'single' else 0 }}"
    trust: "{{ handover_trust }}"
    planned: "{{ handover_planned }}"
    client_unit: "{{ evnode_client_unit }}"
    floor: "{{ handover_floor }}"
    profile: "{{ evnode_node }}"
    raft_dir: "{{ handover_cluster.raft_dir }}"
    cluster: "{{ handover_cluster.number }}"
    intake_ports: "{{ evnode_intake_ports }}"
    health: "{{ evnode_block_timeout }}"
    require_commit: false
  register: handover_result
  ignore_errors: true # the results are evaluated together, the sequencer's first
