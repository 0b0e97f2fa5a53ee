---
- name: Check that all members are up
  ansible.builtin.assert:
    that:
      - discovery_chain.state == 'cluster'
    fail_msg: >-
      A drill needs a cluster in which all members of the inventory are up, but the chain's state is '{{
      discovery_chain.state }}'. Run
      {{ lookup('evnode.sequencer_ha.run_value', 'commands').repair }} first, then try again. Nothing was changed.
    quiet: true
  run_once: true

- name: Query the DA node
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_node.yml

- name: Read the member's DA access and heights
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    da: true
  timeout: 300
  register: drill_da_status

- name: Check that every member could publish to the DA layer
  evnode.sequencer_ha.decide:
    about: check_da_before_drill
  run_once: true
  register: drill_da

- name: Inject each kind of leader failure
  ansible.builtin.include_tasks:
    file: fault.yml
  loop: [stopped, killed, frozen, cut off]
  loop_control:
    loop_var: drill_kind

- name: Check the longest downtime against the budget
  ansible.builtin.assert:
    that:
      - drill_ended.longest_s <= evnode_drill_budget | float
    fail_msg: >-
      The longest downtime was {{ drill_ended.longest_s }} s, which exceeds evnode_drill_budget ({{ evnode_drill_budget
      }} s). Check the members' journals to see what delayed the failover, or raise the budget.
    success_msg: "{{ drill_ended.lines + [drill_da.sentence] }}"
  run_once: true
  when: not ansible_check_mode
