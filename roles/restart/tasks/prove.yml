---
# Some settings and binaries fail only on a leader. Until one has produced blocks with them, the old leader keeps its files.
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true

- name: Check that the restarted member may lead
  evnode.sequencer_ha.decide:
    about: check_leadership_transfer
    values:
      successor: "{{ restart_member }}"
  run_once: true
  register: restart_gate
  ignore_errors: true # revert.yml reports these errors

- name: Transfer leadership to the restarted member
  evnode.sequencer_ha.member:
    state: leadership_transferred
    successor: "{{ restart_member }}"
    program_sha256: "{{ restart_wanted_sha256 }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  register: restart_transferred
  ignore_errors: true
  when: inventory_hostname == restart_gate.leader | default('') and inventory_hostname != restart_member

- name: Check that the new leader produces blocks
  evnode.sequencer_ha.member:
    state: leading
    timeout: "{{ evnode_block_timeout }}"
  register: restart_led
  ignore_errors: true
  when: inventory_hostname == restart_member and restart_gate is not failed

- name: Check the guards before the old leader is upgraded
  ansible.builtin.include_tasks:
    file: check_guard.yml
  when: restart_upgrade is defined and inventory_hostname not in restart_scope.down and restart_error | length == 0
