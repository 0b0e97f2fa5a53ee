---
# For the actions that cannot work without the client's unit. In a migration, an empty setting means that no data is copied.
- name: Find the execution client's unit
  evnode.sequencer_ha.member:
    state: client_found
  timeout: 300
  register: discovery_client
  when: evnode_execution_rpc | length > 0 and evnode_named_client_unit | length == 0
