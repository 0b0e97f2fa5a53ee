---
# The ports on which members connect to each other.
preflight_raft_ports: "{{ [evnode_cluster.port, evnode_cluster.handover_port] }}"
preflight_node_ports: "{{ [evnode_node.ports.p2p] | select | list if evnode_node.ports is defined else [] }}"
# A profile masks the user name and the password in a URL.
preflight_client_has_password: "{{ '<hidden>@' in evnode_execution_rpc }}"
# A joiner that follows the chain already has its copy of the block store.
preflight_copying: >-
  {{ discovery_chain.joining | zip(discovery_chain.joining | map('extract', hostvars, ['discovery_self', 'sequencer', 'mode'])
     | map('default', '')) | rejectattr('1', 'eq', 'follower') | map('first') | list if evnode_copies else [] }}
# The data of an execution client is copied from the next port. Other checks report a port out of range, or one of the node.
preflight_copy_ports: >-
  {{ range(evnode_copy_port | int, evnode_copy_port | int + (2 if evnode_execution_client and evnode_copy_port | int else 1))
     | select('ge', 0) | select('le', 65535) | reject('in', preflight_raft_ports + (evnode_node.ports | default({})).values() | select | list) | list
     if preflight_copying and inventory_hostname == discovery_chain.seed_from else [] }}
preflight_copy_source:
  name: "{{ discovery_chain.seed_from }}"
  address: "{{ evnode_cluster.members | selectattr('name', 'eq', discovery_chain.seed_from) | map(attribute='address') | join }}"
preflight_source_ports: "{{ ((hostvars[discovery_chain.seed_from] | default({})).preflight_host | default({})).host.copy_ports | default([]) }}"
preflight_copy_endpoints: >-
  {{ [dict(preflight_copy_source, port=preflight_source_ports | first), dict(preflight_copy_source, port=preflight_source_ports | last)]
     | unique | list if inventory_hostname in preflight_copying and preflight_source_ports else [] }}
