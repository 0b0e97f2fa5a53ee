---
- name: Query the DA node
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_node.yml

- name: Read the latest blocks
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    # At least twice the tolerated lag, so that all members have some of these blocks.
    newest: "{{ [20, (10 / (evnode_node.block_time_s | default(1, true))) | int] | max }}"
    compare: 1000
  timeout: 300
  register: verification_status # noqa: var-naming[no-role-prefix] the input of verify_cluster
- name: Check for a fork
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.verification
    tasks_from: compare.yml
  vars:
    verification_source: verification_status
- name: Compare the members' blocks
  evnode.sequencer_ha.decide:
    about: verify_cluster
  run_once: true
  register: rebuild_verified

- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
- name: Check that a quorum of the other members has the whole Raft log
  evnode.sequencer_ha.decide:
    about: rebuild
  run_once: true
  register: rebuild_plan

- name: Check the copy before the member stops
  ansible.builtin.include_tasks:
    file: estimate.yml
  when: evnode_copies and lookup('evnode.sequencer_ha.run_value', 'joiners_without_data') | length > 0

- name: Stop the member and move its data aside
  evnode.sequencer_ha.member_raft:
    state: data_moved
  register: rebuild_emptied
  when: evnode_joins

- name: Show the steps that check mode skips
  ansible.builtin.debug:
    msg: "{{ rebuild_plan.steps }}"
  run_once: true
  when: ansible_check_mode

- name: Sync the member and join it to the cluster
  ansible.builtin.include_tasks:
    file: sync.yml
  when: not ansible_check_mode
