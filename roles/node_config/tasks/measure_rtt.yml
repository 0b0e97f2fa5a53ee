---
- name: Measure the RTT to the other members
  evnode.sequencer_ha.rtt_info:
    peers: "{{ evnode_cluster.members | rejectattr('name', 'eq', inventory_hostname) }}"
    count: 10
    interval: 0.02
    port: "{{ evnode_cluster.port }}"
  timeout: 300
  register: node_config_rtt
