---
- name: Stop a member for maintenance
  ansible.builtin.import_playbook: action.yml
  vars:
    action_title: Stop a member for maintenance
    action_role: maintenance
