---
- name: Rotate secrets
  ansible.builtin.import_playbook: action.yml
  vars:
    action_title: Rotate secrets
    action_role: rotate
    action_left: Members that were not rotated yet keep the old secret. Fix the error above and run the same command again.

- name: Verify block continuity
  ansible.builtin.import_playbook: verify.yml
  when: evnode_new_jwt_secret_file | default('', true) | length > 0 # a new passphrase restarts nothing
