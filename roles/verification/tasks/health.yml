---
- name: Read the node's health
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    overrides: "{{ evnode_overrides }}"
    health: true
    client_unit: "{{ evnode_named_client_unit }}"
    config: true
    setting_types: "{{ evnode_config_overrides | default({}, true) | length > 0 }}"
    details: "{{ 'status' in evnode_run_tags }}"
    protections: true
    proxy_ports: "{{ evnode_client_proxy | bool }}" # a proxy that is only kept exists already
    da: true
    newest: 1
    compare: 20 # beyond what the watch service has compared
    # Only if a block is overdue: long enough for a failover, or for members that this run has just started.
    grow_timeout: "{{ [evnode_block_timeout | float, 300] | min if (recovery_plan | default({})).start | default([]) else 10 }}"
  timeout: 720
  register: verification_health
  no_log: true # it may hold a DA token
  ignore_errors: true # a host that cannot be read is a finding
  ignore_unreachable: true
  when: not (discovery_self | default({})).unreachable | default(false) # an earlier task has already waited for it

- name: Check for a fork
  ansible.builtin.import_tasks:
    file: compare.yml
  vars:
    verification_source: verification_health

- name: Compute the health of the chain
  evnode.sequencer_ha.decide:
    about: summarize_run
    values:
      cutover: "{{ raft_bootstrap_outcome | default({}) }}"
      rollback: "{{ rollback_outcome | default({}) }}"
      recovery: "{{ recovery_plan | default({}) }}"
      others_continue: "{{ verification_others_continue | default(false) }}"
      verified: "{{ verification_result is defined }}"
  run_once: true
  register: verification_summary

- name: Show the status table
  ansible.builtin.debug:
    msg: "{{ verification_summary.status_table }}"
  run_once: true
  when: verification_summary.status_table is defined

- name: Show the health of the chain
  ansible.builtin.debug:
    msg: "{{ verification_summary.lines }}"
  run_once: true
  when: verification_summary.lines | length > 0
