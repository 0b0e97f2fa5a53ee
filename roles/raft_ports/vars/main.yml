---
raft_ports_in_use: "{{ (discovery_chain.old or evnode_cluster).port }}"
raft_ports_listening: "{{ lookup('evnode.sequencer_ha.run_value', 'listening_members') }}"
raft_ports_blocked: >-
  {{ raft_ports_probed.ports | selectattr('peer', 'in', discovery_chain.raft_members) | rejectattr('state', 'eq', 'open')
     | map(attribute='peer') | list }}
