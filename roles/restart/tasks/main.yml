---
- name: Check that all members are up
  ansible.builtin.assert:
    that:
      - discovery_chain.state == 'cluster'
    fail_msg: >-
      A rolling restart needs a cluster in which all members of the inventory are up, but the chain's state is '{{
      discovery_chain.state }}'. Restarting a member now could stop block production. Run the playbook without tags
      first, then try again. Nothing was changed.
    quiet: true
  run_once: true

- name: Check that the controller is not a member
  ansible.builtin.assert:
    that:
      - restart_controllers | length == 0
    fail_msg: >-
      Ansible is running on the member {{ restart_controllers | join(', ') }}, so rebooting that host would kill this
      run. Run the playbook from a host outside the cluster. Nothing was changed.
    quiet: true
  run_once: true
  when: evnode_reboot | bool

- name: Check the new binary
  ansible.builtin.include_tasks:
    file: program.yml
  when: evnode_program | length > 0

- name: Query the DA node
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_node.yml

- name: Measure the current RTT
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: trips.yml

- name: Write the configuration from the inventory
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
  vars:
    node_config_modes: [raft]
    node_config_stage: final

- name: Find the leader
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
  timeout: 300
  register: restart_asked

- name: List the steps that check mode skips
  evnode.sequencer_ha.decide:
    about: restart_steps
    needs: { chain: discovery_chain, before: restart_asked }
  run_once: true
  register: restart_rehearsed
  when: ansible_check_mode
- name: Show the steps that check mode skips
  ansible.builtin.debug:
    msg: "{{ restart_rehearsed.steps }}"
  run_once: true
  when: ansible_check_mode

- name: Restart the members one at a time, the leader last
  ansible.builtin.include_tasks:
    file: member.yml
  loop: "{{ (groups['evnode_members'] | reject('in', restart_leader) | list) + restart_leader }}"
  loop_control:
    loop_var: restart_member
  when: not ansible_check_mode

- name: Shorten the Raft timeouts after the first leader's restart
  ansible.builtin.include_tasks:
    file: timeouts.yml
  when: node_config_written.long_timeouts and not ansible_check_mode

- name: Read the newest blocks
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    newest: 300 # more than a restart of three members takes with a block time of a second
  timeout: 300
  register: restart_after
  run_once: true
  when: not ansible_check_mode
- name: Measure the downtime
  evnode.sequencer_ha.decide:
    about: restarted
    needs: { before: restart_asked, after: restart_after }
  run_once: true
  register: restart_reported
  when: not ansible_check_mode
- name: Report the result of the restart
  ansible.builtin.debug:
    msg: "{{ restart_reported.sentence }}"
  run_once: true
  when: not ansible_check_mode
