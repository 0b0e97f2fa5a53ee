---
- name: Check that every reachable host runs as a member
  ansible.builtin.assert:
    that:
      - discovery_chain.state == 'cluster'
    fail_msg: >-
      A rolling restart needs a cluster in which every reachable host runs as a member, but the chain's state is '{{
      discovery_chain.state }}'. Restarting a member now could stop block production. Run the playbook without tags
      first, then try again. Nothing was changed.
    quiet: true
  run_once: true

- name: Query the DA node
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_node.yml

- name: Find the leader
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    da: true
    details: "{{ evnode_repair_da }}"
  timeout: 300
  register: restart_before

- name: Check that a quorum remains during each restart
  evnode.sequencer_ha.decide:
    about: restart_scope
  run_once: true
  register: restart_scope
