---
- name: Check the other members before the restart
  ansible.builtin.import_tasks:
    file: gate.yml

- name: Restart the member with its restored settings or files
  ansible.builtin.include_tasks:
    file: revert_one.yml
  when: inventory_hostname == restart_member and restart_gate is not failed
