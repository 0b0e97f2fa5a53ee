---
- name: Rebuild a member's data
  ansible.builtin.import_playbook: action.yml
  vars:
    action_title: Rebuild a member's data
    action_role: rebuild
    action_left: The member was not rebuilt. Fix the error above and run the same command again.

- name: Verify block continuity
  ansible.builtin.import_playbook: verify.yml
