---
# The inputs of every member's configuration, read once per run.
- name: Read the peer IDs
  ansible.builtin.include_tasks:
    file: peer_ids.yml
  when: discovery_chain.state != 'cluster' and evnode_peer_ids.values() | reject | length > 0
- name: Measure the RTT
  ansible.builtin.include_tasks:
    file: measure_rtt.yml
  when: discovery_chain.state != 'cluster' and 'raft' in node_config_modes and evnode_max_rtt_ms | float == 0
