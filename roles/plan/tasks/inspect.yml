---
# A reading from before the run lock decides only that nothing is done. Every stage that runs reads the host again.
- name: Compare the member's files, unit, services and firewall with the inventory
  evnode.sequencer_ha.member_services:
    state: inspected
    watch_port: "{{ evnode_http_port }}"
  timeout: 300
  register: plan_member
  ignore_errors: true # the stages then run, and report the cause

- name: Inspect the client path
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: inspect.yml
  when: evnode_client_parts | length > 0

- name: Check whether the cluster is up to date
  evnode.sequencer_ha.decide:
    about: evaluate_inspection
  run_once: true
  register: plan_inspection

- name: Warn about secrets that differ between members
  ansible.builtin.debug:
    msg: "{{ plan_inspection.lines }}"
  run_once: true
  when: plan_inspection.lines | length > 0
