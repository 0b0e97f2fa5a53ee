---
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml

- name: Choose the follower to stop
  evnode.sequencer_ha.decide:
    about: backup_member
  run_once: true
  register: backup_choice

- name: Check that the cluster can restart
  ansible.builtin.include_tasks:
    file: downtime.yml
  when: backup_choice.drained is not none

- name: Estimate the stop and the disk space
  evnode.sequencer_ha.backup:
    state: estimated
    directory: "{{ evnode_backup_dir }}"
    client: "{{ backup_client }}"
    stop: "{{ backup_choice.stop }}"
  register: backup_estimated
  when: backup_is_source
- name: Show the estimate
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }}: {{ backup_estimated.estimate }}"
  when: backup_is_source

- name: Copy the live data (no restart)
  evnode.sequencer_ha.backup:
    state: copied
    directory: "{{ evnode_backup_dir }}"
    client: "{{ backup_client }}"
    stop: "{{ backup_choice.stop }}"
    timeout: "{{ evnode_copy_timeout }}"
  when: backup_is_source

- name: Show the steps that check mode skips
  ansible.builtin.debug:
    msg: A real run writes a backup to {{ evnode_backup_dir }} on {{ inventory_hostname }}, and restarts that follower.
  when: backup_is_source and ansible_check_mode
