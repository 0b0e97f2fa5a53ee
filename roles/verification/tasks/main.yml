---
- name: "Skip: check mode created no cluster to verify"
  ansible.builtin.meta: end_play
  when: ansible_check_mode and discovery_chain.state != 'cluster'

- name: Wait for new blocks and read the latest ones
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    # At least twice the tolerated lag, so that all members have some of these blocks.
    newest: "{{ [20, (10 / (evnode_node.block_time_s | default(1, true))) | int] | max }}"
    compare: 1000 # beyond what the watch service has compared: a long chain must not delay the run
    da: true
    grow_by: 1
    grow_timeout: "{{ evnode_block_timeout }}"
  timeout: "{{ evnode_block_timeout | int + 300 }}"
  register: verification_status

- name: Check for a fork
  ansible.builtin.import_tasks:
    file: compare.yml
  vars:
    verification_source: verification_status

- name: Compare the members
  evnode.sequencer_ha.decide:
    about: verify_cluster
    values:
      cutover: "{{ raft_bootstrap_outcome | default({}) }}"
  run_once: true
  register: verification_result

- name: Report the failed cluster checks
  ansible.builtin.assert:
    that:
      - verification_result.passed
    fail_msg: |-
      {{ verification_result.producing }} Verification found these problems:
      {{ verification_result.table }}
    success_msg: "{{ verification_result.table }}"
  run_once: true
