---
raft_ports_in_use: "{{ (discovery_chain.old or evnode_cluster).port }}"
# The members that preflight has seen listening on that port.
raft_ports_listening: >-
  {{ evnode_cluster.members | selectattr('name', 'in', discovery_chain.raft_members | zip(discovery_chain.raft_members
     | map('extract', hostvars, ['preflight_host', 'host', 'listening', raft_ports_in_use | string]) | map('default', false))
     | selectattr('1') | map('first') | list) | list }}
raft_ports_blocked: >-
  {{ raft_ports_probed.ports | selectattr('peer', 'in', discovery_chain.raft_members) | rejectattr('state', 'eq', 'open')
     | map(attribute='peer') | list }}
