---
- name: Compare the members' secrets
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.secrets
    tasks_from: compare.yml

- name: Check that a rolling restart is safe
  ansible.builtin.import_tasks:
    file: check.yml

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

- name: Measure the current RTT
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: measure_rtt.yml
  when: restart_scope.down | length == 0

- name: Check the configuration in the inventory
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: prepare.yml

- name: Preview each member's configuration changes
  ansible.builtin.import_tasks:
    file: predict.yml

- name: Write the execution clients' peers
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: peers.yml
  when: "'peers' in evnode_client_parts"

- name: Restart the members
  ansible.builtin.import_tasks:
    file: rolling.yml

# A member that this run has not restarted may still be the leader, with a long lease.
- name: Apply the final Raft timeouts after all nodes have restarted
  ansible.builtin.include_tasks:
    file: timeouts.yml
  when:
    - restart_preview.long_timeouts and not ansible_check_mode
    - restart_scope.selected | length == groups['evnode_members'] | length

- name: Update the client proxy
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: main.yml
  when: "'proxy' in evnode_client_parts"

- name: Report the restarts
  ansible.builtin.include_tasks:
    file: report.yml
  when: not ansible_check_mode
