---
# The rescue of a stage that does not affect block production. Ansible reports what failed on which host; this adds the
# consequence, or the caller's stage_left.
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
- name: Fail the run and show how to continue
  ansible.builtin.fail:
    msg: "{{ stage_left | default(evnode_left_alone) }}"
  vars:
    evnode_left_alone: >-
      The run stopped at this stage, which does not affect block production. Fix the error above and run the same
      command again.
  run_once: true
