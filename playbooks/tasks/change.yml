---
- name: Roll back the old cluster before a membership change
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.rollback
    tasks_from: membership_change.yml
  vars:
    rollback_cause: membership_change
  when: discovery_chain.state == 'regroup' and not ansible_check_mode
- name: Finish the removals of an interrupted membership change
  when: discovery_chain.state == 'single' and discovery_chain.removals is not none and not ansible_check_mode
  block:
    - name: Check that the single sequencer produces blocks # a removed member may have the only copy of the last ones
      ansible.builtin.assert:
        that:
          - discovery_chain.producing | length > 0
        fail_msg: >-
          An interrupted membership change has yet to clean up its removed members, but the single sequencer
          is not producing blocks. Fix that first, and run the same command again.
        quiet: true
      run_once: true
      any_errors_fatal: true
    - name: Take the signing key from the removed members
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.rollback
        tasks_from: dismiss.yml
- name: Gather the configuration inputs for the new member
  ansible.builtin.import_tasks:
    file: stage.yml
  vars:
    stage_role: node_config
    stage_tasks: sources
  when: discovery_chain.state == 'replace'
