---
# The execution client may have been restarted while the node was stopped, and its peers redial only after half a minute.
- name: Wait for the execution client's peers
  evnode.sequencer_ha.member:
    state: peers_connected
  timeout: 300
  when:
    - "'peers' in evnode_client_parts"
    # Otherwise the wait would last until its timeout.
    - discovery_chain.unread | length == 0
    - evnode_in_maintenance | reject('eq', evnode_maintenance | default('', true)) | list | length == 0
