---
# One play a stage. Each can be run again alone by its tag, and all of them are safe to repeat.
# Every play names Ansible's default strategy, whatever ansible.cfg has: members wait for each other after every task.
- name: Start stopped members while another host is off
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # it is what this play is about
  tags: [cutover]
  tasks:
    - name: "Skip: no member has to start before the others"
      ansible.builtin.meta: end_play
      when: not discovery_chain.outage or ansible_check_mode
    - name: Start those that cannot make a block twice
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.raft_bootstrap
        tasks_from: outage.yml
      when: not discovery_self.unreachable | default(false)

- name: Check every machine, and every connection between them
  ansible.builtin.import_playbook: preflight.yml
  tags: [preflight, prepare]

- name: Check the same where only the plan was asked for
  ansible.builtin.import_playbook: preflight.yml
  tags: [plan]
  vars:
    preflight_wanted: "{{ (hostvars['localhost'].discovery_request | default({})).plans_alone | default(false) }}"

- name: Show what will be changed
  ansible.builtin.import_playbook: plan.yml
  tags: [plan, prepare]

- name: Keep other runs away
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [always]
  tasks:
    - name: "Skip: this run changes nothing"
      ansible.builtin.meta: end_play
      when: not (discovery_chain | default({})).changes | default(false) # nobody has read the chain for its status alone
    - name: Compare with the approved plan, and take the run lock
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: lock

- name: Install the node on the new machines
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [provision, prepare]
  tasks:
    - name: "Skip: every machine is a member already"
      ansible.builtin.meta: end_play
      when: discovery_chain.joining | length == 0
    - name: Create account, directories, program and unit
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: provision

- name: Copy the signing key to the new machines
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [secrets, prepare]
  tasks:
    - name: "Skip: every machine is a member already"
      ansible.builtin.meta: end_play
      when: discovery_chain.joining | length == 0
    - name: Copy the keys, and prove that they open
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: secrets

- name: Check that every member has a peer ID of its own
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [peer_ids, prepare]
  tasks:
    - name: "Skip: the members of a cluster have been checked"
      ansible.builtin.meta: end_play
      when: discovery_chain.state == 'cluster'
    - name: Read the node keys
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: node_config
        stage_tasks: peer_ids

- name: Let the new machines fetch the chain, while it goes on
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [sync, prepare]
  tasks:
    - name: "Skip: every machine is a member already"
      ansible.builtin.meta: end_play
      when: discovery_chain.joining | length == 0
    - name: Follow the chain
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: data_sync

- name: Write the configuration of the cluster
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a change of members leaves the old cluster here
  tags: [config]
  tasks:
    - name: Write it beside the running one
      ansible.builtin.include_tasks:
        file: ../tasks/config.yml
      when: discovery_chain.state not in ['committed', 'cluster']
    - name: Give the members of a cluster back what another tool has changed
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: node_config
        stage_tasks: restore
      when: discovery_chain.state in ['committed', 'cluster']

- name: Put a new machine into the place of a lost one, while the cluster goes on
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [cutover]
  tasks:
    - name: "Skip: no machine takes the place of another one"
      ansible.builtin.meta: end_play
      when: discovery_chain.state != 'replace'
    - name: Bring its configuration up to date
      ansible.builtin.include_tasks:
        file: ../tasks/config.yml
      when: "'raft' not in (node_config_written | default({})).modes | default([])"
    - name: Start it as a member
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: raft_bootstrap
        stage_tasks: replace
        stage_left: The new machine is no member yet. Mend what is named above, and run the same command again.

- name: Start the members of a cluster that is already made
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # one that is lost meanwhile is counted, not dropped
  tags: [cutover]
  tasks:
    - name: "Skip: all of them run, or there is no cluster yet"
      ansible.builtin.meta: end_play
      when: discovery_chain.starting | length == 0
    - name: Start them together where fewer than a quorum run
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.raft_bootstrap
        tasks_from: outage.yml
      when: discovery_chain.lacks_quorum and not ansible_check_mode
    - name: Start them one after the other
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.raft_bootstrap
        tasks_from: join.yml
      when: inventory_hostname in discovery_chain.starting

- name: Hand block production over to the cluster
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a member that is lost while the chain stands still is counted, not dropped
  tags: [cutover]
  tasks:
    - name: "Skip: the chain runs as a cluster already"
      ansible.builtin.meta: end_play
      when: discovery_chain.state in ['committed', 'cluster', 'replace']
    - name: Bring the configuration up to date
      ansible.builtin.include_tasks:
        file: ../tasks/config.yml
      when: "'raft' not in (node_config_written | default({})).modes | default([])"
    - name: Prepare the cutover
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: raft_bootstrap
        stage_tasks: prepare
    - name: Cut over
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.raft_bootstrap

- name: Prove that no block was lost
  ansible.builtin.import_playbook: verify.yml
  tags: [verify]

- name: Give every member the settings that stay
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [finalize]
  tasks:
    - name: Write them, and restart the followers one by one
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: finalize
        stage_left: >-
          Not every member has the timings and peers that stay yet: mend what is named above, and run
          the same command again.
    - name: Let only members reach the Raft ports, unless the inventory says otherwise
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: raft_ports
        stage_tasks: "{{ 'main' if evnode_close_raft_ports | bool else 'open' }}"
        stage_left: The cluster runs, and other hosts may still reach its Raft ports. Mend what is named above, and run the same command again.

- name: Check the protections of each member
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [finalize]
  tasks:
    - name: "Skip: no cluster runs yet"
      ansible.builtin.meta: end_play
      when: discovery_chain.state != 'cluster' and (ansible_check_mode or discovery_chain.state == 'single' and raft_bootstrap_outcome is not defined)
    - name: Report missing protections
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: verification
        stage_tasks: protections
        stage_left: The protections of the members could not be checked. Fix the error above, and run the same command again.
