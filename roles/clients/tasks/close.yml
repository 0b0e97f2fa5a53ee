---
# A new host's node or execution client would accept transactions, and lose them.
- name: Read the hosts
  ansible.builtin.import_tasks:
    file: read.yml

- name: Refuse clients on the new hosts until they have their proxy
  evnode.sequencer_ha.client_path:
    state: ports_closed
  when: evnode_joins
