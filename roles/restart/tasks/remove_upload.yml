---
- name: Remove the unused upload of the execution client's binary
  ansible.builtin.file:
    path: "{{ evnode_client_upload }}"
    state: absent
  changed_when: false # this run has created it
  when: inventory_hostname in restart_client_upgrade.uploads | default([]) and not ansible_check_mode

- name: Remove the copies of the chain file
  ansible.builtin.include_tasks:
    file: chain_cleanup.yml
  when: restart_chain is defined
