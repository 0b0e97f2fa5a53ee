---
# Runs stage_tasks of stage_role, and stops the run on all members if it fails on one. The role is loaded only if the
# run gets here, which suits actions and the stages that most runs skip.
- name: Run the stage
  any_errors_fatal: true
  ignore_unreachable: false
  block:
    - name: Run the stage's role
      ansible.builtin.include_role:
        name: "evnode.sequencer_ha.{{ stage_role }}"
        tasks_from: "{{ stage_tasks | default('main') }}"
        rolespec_validate: false # the first play of every run has checked the settings
  rescue:
    - name: Stop the run
      ansible.builtin.include_tasks:
        file: stage_failed.yml
