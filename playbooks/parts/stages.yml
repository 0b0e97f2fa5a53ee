---
# One play per stage. Each is idempotent, and can run alone by its tag.
# Until the cutover, a failure on one member stops the run on all of them.
# Every play sets the linear strategy, regardless of ansible.cfg, because members must wait for each other after every task.
- name: Start stopped members before a check can refuse the run
  ansible.builtin.import_playbook: outage.yml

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

- name: Acquire the run lock, unless the cluster is up to date
  ansible.builtin.import_playbook: lock.yml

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
      any_errors_fatal: true
      ignore_unreachable: false
      block:
        - name: Run the role provision
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.provision
      rescue:
        - name: Stop the run
          ansible.builtin.include_tasks:
            file: ../tasks/stage_failed.yml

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
      any_errors_fatal: true
      ignore_unreachable: false
      block:
        - name: Run the role secrets
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.secrets
      rescue:
        - name: Stop the run
          ansible.builtin.include_tasks:
            file: ../tasks/stage_failed.yml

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
      any_errors_fatal: true
      ignore_unreachable: false
      block:
        - name: Run the role data_sync
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.data_sync
      rescue:
        - name: Stop the run
          ansible.builtin.include_tasks:
            file: ../tasks/stage_failed.yml

- name: Write the cluster configuration
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a membership change rolls back the old cluster here
  tags: [config]
  tasks:
    - name: "Skip: the members have their configuration"
      ansible.builtin.meta: end_play
      when: discovery_chain.state in ['committed', 'cluster']
    - name: Write the configuration
      block:
        - name: Prepare a change of members
          ansible.builtin.include_tasks:
            file: ../tasks/change.yml
          when: discovery_chain.state in ['regroup', 'replace'] or discovery_chain.removals is not none
        - name: Stage the cluster configuration
          when: discovery_chain.state in ['single', 'regroup'] or inventory_hostname in discovery_chain.joining and discovery_chain.state == 'replace'
          any_errors_fatal: true
          ignore_unreachable: false
          block:
            - name: Run the role node_config
              ansible.builtin.import_role:
                name: evnode.sequencer_ha.node_config
              vars:
                node_config_stage: "{{ 'final' if discovery_chain.state == 'replace' else 'first' }}"
          rescue:
            - name: Stop the run
              ansible.builtin.include_tasks:
                file: ../tasks/stage_failed.yml
        - name: Keep the run lock for the next stage
          ansible.builtin.meta: end_host
      always:
        - name: Clean up after a failure
          ansible.builtin.include_tasks:
            file: ../tasks/failed.yml

- name: Restore and start the existing members, and route clients
  ansible.builtin.import_playbook: members.yml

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
    - name: "Skip: check mode has not installed the tools for this stage"
      ansible.builtin.meta: end_play
      when: lookup('evnode.sequencer_ha.run_value', 'is_preview_limited')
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
    - name: "Skip: check mode has not installed the tools for this stage"
      ansible.builtin.meta: end_play
      when: lookup('evnode.sequencer_ha.run_value', 'is_preview_limited')
    - name: Prepare and run the cutover
      block:
        - name: Update the configuration
          ansible.builtin.include_tasks:
            file: ../tasks/config.yml
          when: "'raft' not in (node_config_written | default({})).modes | default([])"
        - name: Prepare the cutover
          any_errors_fatal: true
          ignore_unreachable: false
          block:
            - name: Run the role raft_bootstrap
              ansible.builtin.import_role:
                name: evnode.sequencer_ha.raft_bootstrap
                tasks_from: prepare.yml
          rescue:
            - name: Stop the run
              ansible.builtin.include_tasks:
                file: ../tasks/stage_failed.yml
        - name: Run the cutover
          ansible.builtin.import_role:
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
  ansible.builtin.import_playbook: finalize.yml

- name: Remove the admin API, and open the RPC port
  ansible.builtin.import_playbook: rpc_port.yml

- name: Update the load balancers
  ansible.builtin.import_playbook: load_balancers.yml
  tags: [clients, cutover, finalize]

- name: Give the full nodes all members as peers
  ansible.builtin.import_playbook: full_nodes.yml
