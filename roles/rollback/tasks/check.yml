---
- name: Read the latest block of every member
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    newest: 1
    da: "{{ rollback_can_be_refused }}"
    compare: "{{ 20 if rollback_can_be_refused else 0 }}" # beyond what the watch service has compared
    # A healthy leader logs each block before it stores it, and a failover takes several seconds.
    store_timeout: "{{ [[5 * evnode_node.block_time_s | default(1, true), 10] | max, 120] | min if rollback_can_be_refused else 0 }}"
    # A new block can show that a host which takes no part is still signing.
    grow_by: "{{ 1 if rollback_can_be_refused and (discovery_chain.away or discovery_chain.unread) else 0 }}"
    grow_timeout: "{{ [2 * evnode_node.longest_interval_s | default(1, true) + 1, 10] | min }}"
    # Only the sequencer's own DA node can delay its first block.
    endpoints: "{{ discovery_chain.endpoints[inventory_hostname] | default([]) if evnode_is_sequencer and rollback_can_be_refused else [] }}"
  timeout: 300
  register: rollback_status
  ignore_errors: true # the next task reports the members that could not be read

- name: Check for a fork
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.verification
    tasks_from: compare.yml
  vars:
    verification_source: rollback_status
  when: rollback_can_be_refused

- name: Check that a rollback is possible
  evnode.sequencer_ha.decide:
    about: check_rollback
    values:
      cause: "{{ rollback_cause }}"
  run_once: true
  register: rollback_check

- name: Show the target and the expected downtime
  ansible.builtin.debug:
    msg: "{{ rollback_check.steps }}"
  run_once: true
  when: rollback_check.steps | default([]) | length > 0

- name: Warn about the blocks that a forced rollback can lose
  ansible.builtin.debug:
    msg: "{{ rollback_check.heights_at_risk }}"
  run_once: true
  when: rollback_check.heights_at_risk | default('', true) | length > 0

- name: Check the settings for after the rollback
  ansible.builtin.include_tasks:
    file: settings.yml
  when: discovery_chain.state != 'single' and rollback_can_be_refused
