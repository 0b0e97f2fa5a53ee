---
- name: Check that a repair can match the inventory
  evnode.sequencer_ha.decide:
    about: check_repair
  run_once: true
  register: plan_repair

- name: Show what the repair leaves out
  ansible.builtin.debug:
    msg: "{{ plan_repair.lines }}"
  run_once: true
  when: plan_repair.lines | length > 0

- name: Show the plan
  ansible.builtin.include_tasks:
    file: main.yml
  when: discovery_chain.state != 'single' and discovery_chain.down | length == 0
