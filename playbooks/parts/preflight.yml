---
- name: Inspect the load balancers
  # Ansible warns of a pattern with a group that does not exist.
  hosts: "{{ 'evnode_load_balancers:!evnode_members' if (groups | default({})).evnode_load_balancers | default([]) else '!all' }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  # A play in which all hosts fail ends the run.
  ignore_errors: true
  ignore_unreachable: true
  tasks:
    - name: "Skip: preflight was not requested"
      ansible.builtin.meta: end_play
      when: not preflight_wanted | default(true)
    - name: Read the host, and connect to the members
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.load_balancer
        tasks_from: check.yml
        rolespec_validate: false

- name: Run preflight checks
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # an unreachable host is reported as a finding
  tasks:
    - name: "Skip: preflight was not requested"
      ansible.builtin.meta: end_play
      when: not preflight_wanted | default(true)
    - name: Check the hosts, the network and the sequencer
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.preflight

# Also on a cluster that matches the inventory, for which the play above is skipped.
- name: Check the RPC address
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # the run lock then fails on that host
  tasks:
    - name: "Skip: the RPC port needs no separate check"
      ansible.builtin.meta: end_play
      when: >-
        not preflight_wanted | default(true) or discovery_chain.state in ['single', 'unknown']
        or not lookup('evnode.sequencer_ha.run_value', 'wants_rpc_port')
    - name: "Skip: this member is down"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: Check the RPC port and the load balancers
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.clients
        tasks_from: rpc_check.yml
        rolespec_validate: false
