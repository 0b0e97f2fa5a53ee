---
- name: Restart the member and wait until it is in sync
  evnode.sequencer_ha.member:
    state: joined
    members_down: "{{ restart_scope.down }}"
    leader_too: true
    successor: "{{ restart_gate.successor | default(omit) }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  register: restart_restored
  ignore_errors: true # revert.yml reports it, after the first error
