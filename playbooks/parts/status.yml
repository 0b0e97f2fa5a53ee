---
- name: Show the cluster status
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true
  tasks:
    - name: Query every node
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.verification
        tasks_from: status.yml
