---
# The copy may have taken hours, during which other runs were free to change the cluster.
- name: Read the members again
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.discovery
    rolespec_validate: false

- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml

- name: Check that the follower may still be stopped
  evnode.sequencer_ha.decide:
    about: backup_member
    values:
      member: "{{ backup_choice.member }}"
  run_once: true
  register: backup_choice

- name: Check that the cluster can restart
  ansible.builtin.include_tasks:
    file: downtime.yml
  when: backup_choice.drained is not none

- name: Check that the follower can start again
  evnode.sequencer_ha.member:
    state: joined
  check_mode: true
  changed_when: false
  when: backup_is_source

- name: Let a rollback or an outage recovery abort the copy
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: copy.yml
    rolespec_validate: false
  vars:
    lock_state: interruptible
    lock_is_required: "{{ backup_is_source }}"

- name: Drain the leader's clients
  evnode.sequencer_ha.backup:
    state: drained
    directory: "{{ evnode_backup_dir }}"
    stop: "{{ backup_choice.stop }}"
    intake_ports: "{{ evnode_intake_ports }}"
  when: backup_is_drained

- name: Stop the follower to copy the changed files
  evnode.sequencer_ha.backup:
    state: checkpoint
    directory: "{{ evnode_backup_dir }}"
    client: "{{ backup_client }}"
    stop: "{{ backup_choice.stop }}"
    timeout: "{{ evnode_copy_timeout }}"
  register: backup_checkpoint
  ignore_errors: true # reported once the leader's ports are open
  when: backup_is_source

- name: Reopen the leader's client ports
  evnode.sequencer_ha.backup:
    state: reopened
    directory: "{{ evnode_backup_dir }}"
  when: backup_is_drained

# On all hosts: ignore_errors lets an unreachable one drop out, and ansible-core 2.16 continues beside a failed one.
- name: Report the failed copy
  ansible.builtin.fail:
    msg: "{{ hostvars[backup_choice.member].backup_checkpoint.msg }}"
  run_once: true
  when: hostvars[backup_choice.member].backup_checkpoint is failed or backup_choice.member not in ansible_play_hosts

- name: Make the run lock exclusive again
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: copy.yml
    rolespec_validate: false
  vars:
    lock_state: exclusive
    lock_is_required: "{{ backup_is_source }}"

- name: Wait for the follower to catch up
  evnode.sequencer_ha.member:
    state: joined
    timeout: "{{ evnode_block_timeout }}"
  when: backup_is_source
