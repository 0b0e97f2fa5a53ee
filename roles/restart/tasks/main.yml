---
# The rolling restart. With restart_only_followers, a run without tags uses it to apply changes to the followers.
- name: Compare the members' secrets
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.secrets
    tasks_from: compare.yml
  when: restart_is_requested

- name: Check that every reachable host runs as a member
  ansible.builtin.assert:
    that:
      - discovery_chain.state == 'cluster'
    fail_msg: >-
      A rolling restart needs a cluster in which every reachable host runs as a member, but the chain's state is '{{
      discovery_chain.state }}'. Restarting a member now could stop block production. Run
      {{ lookup('evnode.sequencer_ha.run_value', 'commands').repair }}
      first, then try again. Nothing was changed.
    quiet: true
  run_once: true

- name: Check the execution clients' APIs
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: admin_flags.yml
  when: restart_is_requested and lookup('evnode.sequencer_ha.run_value', 'guards_admin')

- name: Query the DA node
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_node.yml

- name: Find the leader
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    da: true
    reach: true
    details: "{{ evnode_repair_da }}"
  timeout: 300
  register: restart_before

- name: Check that a quorum remains during each restart
  evnode.sequencer_ha.decide:
    about: restart_scope
    values:
      only_followers: "{{ restart_only_followers | default(false) }}"
  run_once: true
  register: restart_scope

- name: Check that the controller is not a member
  ansible.builtin.assert:
    that:
      - restart_controllers | length == 0
    fail_msg: >-
      Ansible is running on the member {{ restart_controllers | join(', ') }}, so rebooting that host would kill this
      run. Run the playbook from a host outside the cluster. Nothing was changed.
    quiet: true
  run_once: true
  when: restart_reboots

- name: Check the new binary
  ansible.builtin.include_tasks:
    file: program.yml
  when: restart_is_requested and evnode_program | length > 0

- name: Check the execution client's new binary
  ansible.builtin.include_tasks:
    file: client_program.yml
  when: restart_is_requested and evnode_execution_program | length > 0

- name: Check the execution client's chain file
  ansible.builtin.include_tasks:
    file: chain_file.yml
  when: restart_is_requested and (discovery_chain.execution_rpc | length > 0 or evnode_execution_chain_file | length > 0)

- name: Measure the current RTT
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: measure_rtt.yml
  when: restart_is_requested and restart_scope.down | length == 0

- name: Check the configuration in the inventory
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: prepare.yml
  when: restart_is_requested

- name: Compare the member's files with the inventory
  evnode.sequencer_ha.member_config:
    cluster: "{{ evnode_cluster }}"
    peer_ids: "{{ evnode_peer_ids }}"
    round_trip_ms: "{{ evnode_max_rtt_ms }}"
    stage: final
    modes: [raft]
  check_mode: true
  diff: "{{ ansible_check_mode and ansible_diff_mode }}"
  changed_when: ansible_check_mode and restart_preview.files | default([]) | selectattr('changed') | length > 0
  register: restart_preview
  no_log: "{{ evnode_secure_logging and not ansible_diff_mode }}" # the module masks the diff itself

- name: Write the execution clients' peers
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: peers.yml
  when: restart_is_requested and 'peers' in evnode_client_parts

- name: Check whether the member needs a restart
  evnode.sequencer_ha.member:
    state: restart_checked
    restart_reason: "{{ restart_predicted or restart_forced }}"
    program: "{{ restart_copy }}"
    program_sha256: "{{ restart_wanted_sha256 }}"
    client: "{{ evnode_execution_client | default(omit, true) }}"
    client_sha256: "{{ restart_client_sha256 }}"
    chain_sha256: "{{ restart_chain_sha256 }}"
  timeout: 600
  register: restart_examined

- name: Remove the uploads before a refusal
  ansible.builtin.include_tasks:
    file: remove_upload.yml
  when:
    - restart_client_upgrade is defined or restart_chain is defined
    - >-
      restart_scope.selected | map('extract', hostvars, 'restart_examined') | selectattr('start_error', 'defined')
      | selectattr('start_error', 'string') | list | length > 0

- name: Determine the order of the restarts
  evnode.sequencer_ha.decide:
    about: restart_order
    values:
      only_followers: "{{ restart_only_followers | default(false) }}"
  run_once: true
  register: restart_ordered

- name: Show the steps
  ansible.builtin.debug:
    msg: "{{ restart_ordered.steps }}"
  vars:
    stage_progress: true
  run_once: true
  when: ansible_check_mode or restart_ordered.order | length > 0

- name: Suspend self-repair until the change is finished or reverted
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: change.yml
    rolespec_validate: false
  vars:
    lock_change_state: begun
    lock_changes: "{{ restart_changes.begun }}"
  when: restart_changes.begun | length > 0 and not ansible_check_mode

- name: Write the configuration of members that need no restart or have no quorum
  ansible.builtin.include_tasks:
    file: write.yml
  when: inventory_hostname in restart_ordered.written_first and not ansible_check_mode

# An earlier run may have stopped at this check.
- name: Check the guard of a leader that has the new binary
  ansible.builtin.include_tasks:
    file: check_guard.yml
  when:
    - restart_upgrade is defined and not ansible_check_mode
    - inventory_hostname in restart_upgrade.upgraded and restart_before.status.leader | default(false, true)
    - restart_upgrade.due | length > 0 or restart_upgrade.completes

- name: Test the update by making an updated follower the leader
  ansible.builtin.include_tasks:
    file: prove.yml
  vars:
    restart_member: "{{ restart_ordered.canary }}"
  when: restart_ordered.canary not in restart_ordered.order + [none] and not ansible_check_mode and restart_error | length == 0

- name: Restart the members one at a time
  ansible.builtin.include_tasks:
    file: step.yml
  loop: "{{ [] if ansible_check_mode else restart_ordered.order }}"
  loop_control:
    loop_var: restart_member
    extended: true

- name: Check the guards after an upgrade without a canary
  ansible.builtin.include_tasks:
    file: check_guard.yml
  when: restart_completes and restart_ordered.canary is none and restart_error | length == 0

- name: Revert the changed members after a failure
  ansible.builtin.include_tasks:
    file: revert.yml
  vars:
    lock_may_be_lost: true
  when: restart_error | length > 0

- name: Delete the previous binary
  evnode.sequencer_ha.member_binary:
    state: upgrade_completed
    program_sha256: "{{ restart_sha256 }}"
  timeout: 300
  when: restart_completes

- name: Delete the execution client's previous binary
  evnode.sequencer_ha.member_binary:
    state: client_upgrade_completed
    client: "{{ evnode_execution_client }}"
    client_sha256: "{{ restart_client_program.sha256 }}"
  timeout: 300
  when: restart_client_upgrade.completes | default(false) and not ansible_check_mode

- name: Delete the previous chain file
  ansible.builtin.include_tasks:
    file: chain_cleanup.yml
  when: restart_chain is defined

- name: End the suspension of self-repair
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: change.yml
    rolespec_validate: false
  vars:
    lock_change_state: finished
    lock_changes: "{{ restart_changes.finished }}"
  when: not ansible_check_mode

# A member that this run has not restarted may still be the leader, with a long lease.
- name: Apply the final Raft timeouts after all nodes have restarted
  ansible.builtin.include_tasks:
    file: timeouts.yml
  when:
    - restart_is_requested and restart_preview.long_timeouts and not ansible_check_mode
    - restart_scope.selected | length == groups['evnode_members'] | length

- name: Update the client proxy
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: main.yml
  when: restart_is_requested and 'proxy' in evnode_client_parts

- name: Report the restarts
  ansible.builtin.include_tasks:
    file: report.yml
  when: restart_is_requested and not ansible_check_mode
