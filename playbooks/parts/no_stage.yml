---
- name: Skip the migration stages
  hosts: localhost
  strategy: ansible.builtin.linear
  gather_facts: false
  tags: [never]
