---
- name: Check the running cluster
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # the run lock then fails on that host
  tags: [plan]
  tasks:
    - name: "Skip: this run has work to do, or only shows the plan"
      ansible.builtin.meta: end_play
      when: >-
        not discovery_chain.changes or discovery_chain.state != 'cluster' or discovery_chain.starting | length > 0
        or discovery_chain.down | length > 0 or node_config_checked.states | length != groups['evnode_members'] | length
    - name: Inspect the members
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.plan
        tasks_from: inspect.yml

- name: Acquire the run lock
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [always]
  tasks:
    - name: "Skip: this run changes nothing"
      ansible.builtin.meta: end_play
      when: not (discovery_chain | default({})).changes | default(false) # status alone does not run discovery
    - name: "Skip: a repair works without this member"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: "Skip: the cluster is up to date"
      ansible.builtin.meta: end_play
      when: plan_inspection.is_up_to_date | default(false)
    # A stage may run without preflight.
    - name: Check that SSH verifies the new hosts
      evnode.sequencer_ha.decide:
        about: require_verified_joiners
      run_once: true
      when: discovery_chain.joining | length > 0
    - name: Check the plan approval and acquire the run lock
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: lock
    - name: Install missing packages # here, because the Raft firewall needs them
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: tools
      when: lookup('evnode.sequencer_ha.run_value', 'packages') | length > 0 and not ansible_check_mode
    - name: Allow new members in the Raft firewall
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: raft_ports
        stage_tasks: lift
      when: discovery_chain.state in ['regroup', 'replace']
