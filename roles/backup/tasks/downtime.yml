---
# The follower's stop costs the quorum, so the leader restarts too.
- name: Read the members' Raft state
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.recovery
    tasks_from: read.yml

- name: Check that the rules for stopped members allow the restart
  evnode.sequencer_ha.decide:
    about: check_backup_restart
  run_once: true

- name: Check that the leader can start again
  evnode.sequencer_ha.member:
    state: joined
  check_mode: true
  changed_when: false
  when: backup_is_drained

- name: Check that the leader's restart applies no untested change
  evnode.sequencer_ha.backup:
    state: drained
    directory: "{{ evnode_backup_dir }}"
  check_mode: true
  changed_when: false
  when: backup_is_drained
