---
- name: Read the configuration again
  evnode.sequencer_ha.member_files:
    state: configured
  timeout: 300
  register: node_config_reread
  no_log: true # it may hold a DA token
  ignore_errors: true # the health check reports a member that cannot be read
  ignore_unreachable: true

- name: List the restarted members and the pending restarts
  evnode.sequencer_ha.decide:
    about: report_restarts
  run_once: true
  register: node_config_applied

- name: Show the restarted members and the pending restarts
  ansible.builtin.debug:
    msg: "{{ node_config_applied.lines }}"
  run_once: true
  when: node_config_applied.lines | length > 0
