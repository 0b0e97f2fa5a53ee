---
# A file of its own, because a loop evaluates the conditions of all its includes before it runs the first one.
- name: Restart the next member
  ansible.builtin.include_tasks:
    file: member.yml
  when: restart_error | length == 0

- name: Prove the update on a leader
  ansible.builtin.include_tasks:
    file: prove.yml
  when: restart_member == restart_ordered.canary and restart_error | length == 0
