---
- name: Update the load balancers
  # Ansible warns of a pattern with a group that does not exist.
  hosts: "{{ 'evnode_load_balancers:!evnode_members' if (groups | default({})).evnode_load_balancers | default([]) else '!all' }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  # A play in which all hosts fail ends the run.
  ignore_errors: true
  ignore_unreachable: true
  tasks:
    - name: "Skip: the run has found no chain"
      ansible.builtin.meta: end_play
      when: lookup('evnode.sequencer_ha.run_value', 'balancer_query') is none
    - name: Send the load balancer's clients to the members
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.load_balancer
        rolespec_validate: false
