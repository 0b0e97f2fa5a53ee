---
# For a run without tags, which never restarts the leader.
- name: Check that a rolling restart is safe
  ansible.builtin.import_tasks:
    file: check.yml

- name: Preview each member's configuration changes
  ansible.builtin.import_tasks:
    file: predict.yml

- name: Restart the followers
  ansible.builtin.import_tasks:
    file: rolling.yml
