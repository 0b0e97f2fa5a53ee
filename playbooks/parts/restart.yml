---
- name: Roll out changes with a rolling restart
  ansible.builtin.import_playbook: action.yml
  vars:
    action_title: Roll out changes with a rolling restart
    action_role: restart
    action_left: >-
      Members that were not restarted keep their previous binary and settings. Fix the error above and run the same
      command again.

- name: Verify block continuity
  ansible.builtin.import_playbook: verify.yml
