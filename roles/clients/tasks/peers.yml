---
- name: Read the hosts
  ansible.builtin.import_tasks:
    file: read.yml

- name: Write the execution client's peers
  evnode.sequencer_ha.client_path:
    state: peered
  throttle: 1 # two clients that dial each other at the same moment drop both connections
  when:
    - "'peers' in evnode_client_parts and (evnode_joins or not clients_only_joiners | default(false))"
    - not clients_only_updates # this can restart a full node and its client
