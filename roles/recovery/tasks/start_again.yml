---
- name: Write the member's configuration
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: write.yml

- name: Start the members together, because one alone may have no quorum
  evnode.sequencer_ha.member:
    state: joined
    timeout: "{{ evnode_block_timeout }}"
  register: recovery_rewritten
