---
- name: Transfer leadership
  ansible.builtin.import_playbook: action.yml
  vars:
    action_title: Transfer leadership
    action_role: lead
