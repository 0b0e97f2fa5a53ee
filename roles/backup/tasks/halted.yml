---
# Held during the whole copy, which no run but an urgent one may disturb.
- name: Acquire the run lock on the reachable members
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    take_over: "{{ evnode_take_over }}"

- name: Let a resume abort the copy
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: copy.yml
    rolespec_validate: false
  vars:
    lock_state: interruptible
    lock_is_required: true

- name: Read the member's last block
  evnode.sequencer_ha.halt:
    state: inspected
    client_unit: "{{ evnode_client_unit }}"
  timeout: 300
  register: backup_inspected
  when: discovery_self.sequencer.mode in ['raft', 'lost']

- name: Choose the member with the highest block
  evnode.sequencer_ha.decide:
    about: backup_halted_member
  run_once: true
  register: backup_halted

- name: Copy the data of the stopped node
  evnode.sequencer_ha.backup:
    state: copied
    directory: "{{ evnode_backup_dir }}"
    client: "{{ backup_client }}"
    halted_block: "{{ backup_halted.block }}"
    timeout: "{{ evnode_copy_timeout }}"
  when: backup_is_source

- name: Show the steps that check mode skips
  ansible.builtin.debug:
    msg: A real run writes a backup to {{ evnode_backup_dir }} on {{ inventory_hostname }}, and starts no node.
  when: backup_is_source and ansible_check_mode
