---
- name: Read the client ports and the execution client's enode
  evnode.sequencer_ha.client_path:
    state: read
  timeout: 300
  register: clients_read
