---
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml

- name: Check that the cluster tolerates one failure
  evnode.sequencer_ha.decide:
    about: require_spare_member
  run_once: true
  register: drill_gate

- name: "Fail the leader for ten seconds: {{ drill_kind }}"
  evnode.sequencer_ha.member:
    state: fault_injected
    fault: "{{ drill_kind }}"
  when: inventory_hostname == drill_gate.leader # not its successor, which leads before all hosts have been read
  register: drill_fault

- name: Check that the target was still the leader
  ansible.builtin.assert:
    that:
      - drill_fault is changed
    fail_msg: >-
      {{ inventory_hostname }} is no longer the leader, so no failure was injected. Run the drill again.
    quiet: true
  when: inventory_hostname == drill_gate.leader

- name: Wait for all members to be in sync
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: join.yml
  when: not ansible_check_mode

- name: Read the blocks around the failure
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    newest: "{{ (drill_seconds | float / (evnode_node.block_time_s | default(1, true))) | int + 3 }}"
  vars: # since the reading before the fault
    drill_seconds: "{{ now().timestamp() - verification_current.status.received_at + 10 }}"
  timeout: 300
  register: drill_after
  when: not ansible_check_mode

- name: Measure the downtime
  evnode.sequencer_ha.decide:
    about: measure_drill
    values:
      kind: "{{ drill_kind }}"
      earlier: "{{ drill_ended.faults | default([]) }}"
  run_once: true
  register: drill_ended
  when: not ansible_check_mode

- name: Wait until the new leader has submitted its latest block
  evnode.sequencer_ha.da_info:
    submission_timeout: "{{ drill_da.timeout_s }}"
  timeout: "{{ drill_da.timeout_s | int + 300 }}"
  register: drill_submission
  # During an election any member can report it, because Raft carries the submitted height.
  when: not ansible_check_mode and drill_da.timeout_s > 0 and (drill_after.status.leader or not drill_ended.faults[-1].leads)

- name: Check that publishing has continued
  evnode.sequencer_ha.decide:
    about: require_da_published
    values:
      kind: "{{ drill_kind }}"
      timeout_s: "{{ drill_da.timeout_s }}"
  run_once: true
  when: not ansible_check_mode and drill_da.timeout_s > 0

- name: Check the client path
  when: not ansible_check_mode and evnode_client_parts | length > 0
  block:
    - name: Wait for the execution client's peers
      evnode.sequencer_ha.member:
        state: peers_connected # the removal of an abandoned block restarts the client
      timeout: 300
      when: "'peers' in evnode_client_parts"

    - name: Query the proxy and the execution client's peers
      evnode.sequencer_ha.node_status_info:
        unit: "{{ evnode_unit }}"
        overrides: "{{ evnode_overrides }}"
        health: true
        newest: 1
        grow_timeout: 10
      timeout: 300
      register: drill_clients

    - name: Check that clients reach the new leader
      evnode.sequencer_ha.decide:
        about: require_clients_routed
        values:
          kind: "{{ drill_kind }}"
      run_once: true
