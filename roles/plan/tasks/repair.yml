---
- name: Read the client path of the cluster
  ansible.builtin.include_tasks:
    file: client_path.yml
  when: discovery_chain.down | length > 0 and discovery_chain.state not in ['single', 'unknown'] and evnode_client_parts | length > 0

- name: Refuse an unknown chain state, or a change of members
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
