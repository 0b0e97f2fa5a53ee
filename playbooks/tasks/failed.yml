---
# For the "always" section of a block that ends with "meta: end_host", which only the hosts that failed reach.
# Unlike "rescue", this keeps the host failed without a second error message.
# Include this file: after a failed run_once task, ansible-core 2.16 skips an "always" that starts with an import.
- name: Release the run lock after a failure
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: release.yml
    rolespec_validate: false
  when: lock_taken is defined

- name: Show the health of the chain after a failure
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: health.yml
    rolespec_validate: false
  vars:
    verification_others_continue: true
  when: verification_summary is not defined and discovery_chain is defined
