---
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true
- name: Check that the other members are in sync
  evnode.sequencer_ha.decide:
    about: require_peers_in_sync
    values:
      member: "{{ restart_member }}"
      down: "{{ restart_scope.down }}"
  run_once: true
  register: restart_gate
  ignore_errors: true # revert.yml reports it
