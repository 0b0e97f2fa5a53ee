---
# One play per stage. Each is idempotent, and can run alone by its tag.
# Every play sets the linear strategy, regardless of ansible.cfg, because members must wait for each other after every task.
- name: Start stopped members while a host is down
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # this play handles unreachable hosts
  tags: [cutover]
  vars:
    stage_hides_tag: true # nothing is cut over here
  tasks:
    - name: "Skip: no member has to start before the others"
      ansible.builtin.meta: end_play
      when: not discovery_chain.outage or ansible_check_mode
    - name: Start members under a run lock of their own # the rest of the run may be refused
      when: not discovery_self.unreachable | default(false)
      block:
        - name: Start the members that cannot double-sign
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.raft_bootstrap
            tasks_from: outage.yml
      always:
        - name: Release the run lock
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.lock
            tasks_from: release.yml
            rolespec_validate: false
    - name: Report the recovery and skip the other stages
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.raft_bootstrap
        tasks_from: outage_end.yml
      when: discovery_chain.unread | length > 0 and (raft_bootstrap_recovery | default({})).start | default([]) | length > 0

- name: Run preflight checks
  ansible.builtin.import_playbook: preflight.yml
  tags: [preflight, prepare]

- name: Run preflight checks for the plan
  ansible.builtin.import_playbook: preflight.yml
  tags: [plan]
  vars:
    preflight_wanted: "{{ (hostvars['localhost'].discovery_request | default({})).plans_alone | default(false) }}"

- name: Show the plan
  ansible.builtin.import_playbook: plan.yml
  tags: [plan, prepare]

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
        or node_config_checked.states | length != groups['evnode_members'] | length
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
    - name: "Skip: the cluster is up to date"
      ansible.builtin.meta: end_play
      when: plan_inspection.is_up_to_date | default(false)
    - name: Check the plan approval and acquire the run lock
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: lock
    - name: Allow new members in the Raft firewall
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: raft_ports
        stage_tasks: lift
      when: discovery_chain.state in ['regroup', 'replace']

- name: Install the node on the new members
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [provision, prepare]
  tasks:
    - name: "Skip: every host is already a member"
      ansible.builtin.meta: end_play
      when: discovery_chain.joining | length == 0
    - name: Install the service account, directories, binary and unit
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: provision

- name: Copy the signing key to the new members
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [secrets, prepare]
  tasks:
    - name: "Skip: every host is already a member"
      ansible.builtin.meta: end_play
      when: discovery_chain.joining | length == 0
    - name: Copy and verify the keys
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: secrets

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
    - name: Compare the passphrases and the JWT secrets
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: secrets
        stage_tasks: compare

- name: Check that peer IDs are unique
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [peer_ids, prepare]
  tasks:
    - name: "Skip: the cluster's peer IDs were already checked"
      ansible.builtin.meta: end_play
      when: discovery_chain.state == 'cluster'
    - name: Read the node keys
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: node_config
        stage_tasks: peer_ids

- name: Sync chain data to the new members
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [sync, prepare]
  tasks:
    - name: "Skip: every host is already a member"
      ansible.builtin.meta: end_play
      when: discovery_chain.joining | length == 0
    - name: Run the initial sync
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: data_sync

- name: Write the cluster configuration
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a membership change rolls back the old cluster here
  tags: [config]
  tasks:
    - name: "Skip: the cluster is up to date"
      ansible.builtin.meta: end_play
      when: plan_inspection.is_up_to_date | default(false)
    - name: Write or restore the configuration
      block:
        - name: Write the configuration without a restart
          ansible.builtin.include_tasks:
            file: ../tasks/config.yml
          when: discovery_chain.state not in ['committed', 'cluster']
        - name: Restore managed files that were changed or deleted
          ansible.builtin.import_tasks:
            file: ../tasks/stage.yml
          vars:
            stage_role: node_config
            stage_tasks: restore
          when: discovery_chain.state in ['committed', 'cluster']
        - name: Keep the run lock for the next stage
          ansible.builtin.meta: end_host
      always:
        - name: Clean up after a failure
          ansible.builtin.include_tasks:
            file: ../tasks/failed.yml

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
    - name: Start the members
      block:
        - name: Start the members together if there is no quorum
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.raft_bootstrap
            tasks_from: outage.yml
          when: discovery_chain.lacks_quorum and not ansible_check_mode
        - name: Start the members one at a time
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.raft_bootstrap
            tasks_from: start.yml
          when: inventory_hostname in discovery_chain.starting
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
    - name: "Skip: the client path is up to date, or not managed"
      ansible.builtin.meta: end_play
      when: >-
        plan_inspection.is_up_to_date | default(false) or ansible_play_hosts | length < groups['evnode_members'] | length
        or not (lookup('evnode.sequencer_ha.run_value', 'client_parts')
                or lookup('evnode.sequencer_ha.run_value', 'watch_port'))

    - name: Set up /leader, the proxy and the execution clients' peers
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: clients

# After the stage clients, because the new member can be elected as soon as it has joined.
- name: Replace a lost member without downtime
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [cutover]
  tasks:
    - name: "Skip: no member is being replaced"
      ansible.builtin.meta: end_play
      when: discovery_chain.state != 'replace'
    - name: Configure and join the new member
      block:
        - name: Update the new member's configuration
          ansible.builtin.include_tasks:
            file: ../tasks/config.yml
          when: "'raft' not in (node_config_written | default({})).modes | default([])"
        - name: Join the new member to the cluster
          ansible.builtin.import_tasks:
            file: ../tasks/stage.yml
          vars:
            stage_role: raft_bootstrap
            stage_tasks: replace
            stage_left: The new host has not joined the cluster yet. Fix the error above and run the same command again.
        - name: Keep the run lock for the next stage
          ansible.builtin.meta: end_host
      always:
        - name: Clean up after a failure
          ansible.builtin.include_tasks:
            file: ../tasks/failed.yml

- name: Cut over to the cluster
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a member that is lost during the downtime is counted, not dropped
  tags: [cutover]
  tasks:
    - name: "Skip: the chain already runs as a cluster"
      ansible.builtin.meta: end_play
      when: discovery_chain.state in ['committed', 'cluster', 'replace']
    - name: Prepare and run the cutover
      block:
        - name: Update the configuration
          ansible.builtin.include_tasks:
            file: ../tasks/config.yml
          when: "'raft' not in (node_config_written | default({})).modes | default([])"
        - name: Prepare the cutover
          ansible.builtin.import_tasks:
            file: ../tasks/stage.yml
          vars:
            stage_role: raft_bootstrap
            stage_tasks: prepare
        - name: Run the cutover
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.raft_bootstrap
        - name: Keep the run lock for the next stage
          ansible.builtin.meta: end_host
      always:
        - name: Clean up after a failure
          ansible.builtin.include_tasks:
            file: ../tasks/failed.yml

- name: Verify block continuity
  ansible.builtin.import_playbook: verify.yml
  tags: [verify]

- name: Apply the final configuration
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [finalize]
  tasks:
    - name: "Skip: the cluster is up to date"
      ansible.builtin.meta: end_play
      when: plan_inspection.is_up_to_date | default(false)
    - name: Write the final configuration and restart the followers
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: finalize
        stage_left: >-
          Some members do not have their final Raft timeouts and peers yet. Fix the error above and run the same command
          again.
    - name: "Skip: the Raft firewall was installed before the cutover"
      ansible.builtin.meta: end_play
      when: >-
        ansible_play_hosts | map('extract', hostvars) | selectattr('raft_ports_prepared.is_restricted', 'defined')
        | selectattr('raft_ports_prepared.is_restricted') | list | length == groups['evnode_members'] | length
    - name: Configure the Raft firewall
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: raft_ports
        stage_tasks: "{{ 'main' if evnode_close_raft_ports | bool else 'open' }}"
        stage_left: >-
          The Raft firewall is incomplete, so hosts outside the cluster may still reach the Raft ports. Fix the error
          above and run the same command again.
