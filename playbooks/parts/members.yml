---
# The plays that bring existing members in line with the inventory. None of them creates a cluster or changes its members.
- name: Compare the members' secrets
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [secrets, prepare]
  tasks:
    - name: "Skip: there is no complete cluster yet"
      ansible.builtin.meta: end_play
      when: discovery_chain.state != 'cluster'
    - name: "Skip: the cluster is up to date"
      ansible.builtin.meta: end_play
      when: plan_inspection.is_up_to_date | default(false)
    - name: "Skip: a repair works without this member"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: Compare the passphrases and the JWT secrets
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: secrets
        stage_tasks: compare

- name: Restore the members' files and services
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [config]
  tasks:
    - name: "Skip: the cluster is up to date, or this run creates or changes it"
      ansible.builtin.meta: end_play
      when: plan_inspection.is_up_to_date | default(false) or discovery_chain.state not in ['committed', 'cluster']
    - name: "Skip: a repair works without this member"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: Restore managed files that were changed or deleted
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: node_config
        stage_tasks: restore

- name: Start stopped members
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a member that is lost meanwhile is counted, not dropped
  tags: [cutover]
  tasks:
    - name: "Skip: all members are running, or there is no cluster yet"
      ansible.builtin.meta: end_play
      when: discovery_chain.starting | length == 0
    - name: "Skip: a repair works without this host" # a member in maintenance still has records of the others
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down and inventory_hostname in discovery_chain.unread
    - name: Start the members
      block:
        - name: Start the members together if there is no quorum, or a member is down
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.recovery
          when: (discovery_chain.lacks_quorum or discovery_chain.down | length > 0) and not ansible_check_mode
        - name: Check the Raft state of the stopped members
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.recovery
            tasks_from: lost_state.yml

        - name: Give the members the cluster's chain rules
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.restart
            tasks_from: missing_rules.yml
          when: discovery_chain.execution_rpc | length > 0 and restart_missing_rules is not defined and not ansible_check_mode

        - name: Start the members one at a time
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.recovery
            tasks_from: start.yml
          when:
            - inventory_hostname in discovery_chain.starting and inventory_hostname not in recovery_lost.members
            # Without all hosts, only the task above knows which members cannot double-sign.
            - discovery_chain.down | length == 0 or ansible_check_mode
              or recovery_outage.report.runs or inventory_hostname in recovery_plan.start
        - name: Readmit the members that have lost their Raft state
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.recovery
            tasks_from: readmit.yml
          when: recovery_lost.members | length > 0

        - name: Keep the run lock for the next stage
          ansible.builtin.meta: end_host
      always:
        - name: Clean up after a failure
          ansible.builtin.include_tasks:
            file: ../tasks/failed.yml

- name: Route clients to the leader
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [clients, cutover]
  tasks:
    - name: "Skip: check mode has not installed the tools for this stage"
      ansible.builtin.meta: end_play
      when: lookup('evnode.sequencer_ha.run_value', 'is_preview_limited')
    - name: "Skip: the client path is up to date, or not managed"
      ansible.builtin.meta: end_play
      when: >-
        plan_inspection.is_up_to_date | default(false) or plan_repair.holds_settings | default(false)
        or groups['evnode_members'] | reject('in', ansible_play_hosts + discovery_chain.down) | list | length > 0
        or not (lookup('evnode.sequencer_ha.run_value', 'client_parts')
                or lookup('evnode.sequencer_ha.run_value', 'watch_port'))
    - name: "Skip: a repair works without this member"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: Set up /leader, the proxy and the execution clients' peers
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: clients
