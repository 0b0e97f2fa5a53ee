---
- name: Roll back the old cluster before a membership change
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.rollback
    tasks_from: regroup.yml
  vars:
    rollback_cause: membership_change
  when: discovery_chain.state == 'regroup' and not ansible_check_mode
- name: Gather the configuration inputs for the new member
  ansible.builtin.import_tasks:
    file: stage.yml
  vars:
    stage_role: node_config
    stage_tasks: sources
  when: discovery_chain.state == 'replace'
