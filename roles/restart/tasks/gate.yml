---
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true
- name: Check that the other members are in sync
  evnode.sequencer_ha.decide:
    about: peers_in_sync
    needs: { chain: discovery_chain, reference: verification_reference, current: verification_current }
    values:
      member: "{{ restart_member }}"
      down: "{{ restart_scope.down }}"
  run_once: true
  register: restart_gate
  ignore_errors: true # revert.yml reports it
