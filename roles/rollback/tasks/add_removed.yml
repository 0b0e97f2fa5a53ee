---
- name: Add the removed members to the in-memory inventory
  ansible.builtin.add_host:
    name: "evnode-old-{{ item.key }}"
    ansible_host: "{{ item.value | regex_replace(':[0-9]+$', '') | regex_replace('[][]', '') }}"
    ansible_user: "{{ rollback_reached_as.ansible_user | default(omit) }}"
    ansible_port: "{{ rollback_reached_as.ansible_port | default(omit) }}"
    ansible_password: "{{ rollback_reached_as.ansible_password | default(omit) }}"
    ansible_become_password: "{{ rollback_reached_as.ansible_become_password | default(omit) }}"
    ansible_ssh_private_key_file: "{{ rollback_reached_as.ansible_ssh_private_key_file | default(omit) }}"
    ansible_ssh_common_args: "{{ rollback_reached_as.ansible_ssh_common_args | default(omit) }}"
    ansible_host_key_checking: "{{ rollback_reached_as.ansible_host_key_checking | default(omit) }}"
  vars:
    rollback_reached_as: "{{ hostvars[evnode_sequencer_host] }}"
  loop: "{{ discovery_chain.removals.members | dict2items }}"
  no_log: true # it may hold a password
  changed_when: false
