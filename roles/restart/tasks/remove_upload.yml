---
- name: Remove the unused upload of the execution client's binary
  ansible.builtin.file:
    path: "{{ evnode_client_upload }}"
    state: absent
  changed_when: false # this run has created it
  when: inventory_hostname in restart_client_upgrade.uploads and not ansible_check_mode
