---
- name: Show the plan
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tasks:
    - name: Compute the plan
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.plan
