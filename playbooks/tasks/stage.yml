---
# Wraps a stage that does not affect block production. Ansible reports what failed on which host; this adds the consequence.
- name: Run the stage
  any_errors_fatal: true
  ignore_unreachable: false
  block:
    - name: "{{ stage_name | default(ansible_play_name) }}"
      ansible.builtin.include_role:
        name: "evnode.sequencer_ha.{{ stage_role }}"
        tasks_from: "{{ stage_tasks | default('main') }}"
        rolespec_validate: false # the first play of every run has checked the settings
  rescue:
    # First, because the tasks below can fail too.
    - name: Release the run lock
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
        rolespec_validate: false
      when: (discovery_chain | default({})).run is defined
    - name: Show the health of the chain
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.verification
        tasks_from: health.yml
        rolespec_validate: false
    - name: Report what the failure has left unfinished
      ansible.builtin.fail:
        msg: "{{ stage_left | default(evnode_left_alone) }}"
      vars:
        evnode_left_alone: >-
          The run stopped at this stage, which does not affect block production. Fix the error above and run the same
          command again.
      run_once: true
