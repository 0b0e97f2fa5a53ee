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

- name: Check that a quorum remains while the follower is stopped
  evnode.sequencer_ha.decide:
    about: backup_member
    values:
      member: "{{ backup_choice.member }}"
  run_once: true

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

- name: Stop the follower to copy the changed files
  evnode.sequencer_ha.backup:
    state: checkpoint
    directory: "{{ evnode_backup_dir }}"
    client: "{{ backup_client }}"
    stop: "{{ backup_choice.stop }}"
    timeout: "{{ evnode_copy_timeout }}"
  when: backup_is_source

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
