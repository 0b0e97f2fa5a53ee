---
- name: Suspend self-repair until the rotation is finished
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: change.yml
    rolespec_validate: false
  vars:
    lock_change_state: begun
    lock_changes: [passphrase]
  when: discovery_chain.state == 'cluster'

# The sequencer host goes first, and the others get its files. Each encryption gives different bytes, and the playbook
# remove only deletes exact copies.
- name: Install the key with the new passphrase on the sequencer host
  evnode.sequencer_ha.secret_rotation:
    secret: passphrase
    src: "{{ evnode_new_passphrase_file }}"
  timeout: 300
  register: rotate_result
  ignore_errors: true # failed.yml reports it
  when: evnode_is_sequencer

- name: Report a failed rotation
  ansible.builtin.include_tasks:
    file: failed.yml
  vars:
    rotate_member: "{{ evnode_sequencer_host }}"
    rotate_secret: passphrase
  when: hostvars[evnode_sequencer_host].rotate_result is failed

- name: Read the re-encrypted key
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.secrets
    tasks_from: read.yml

- name: Install the key with the new passphrase on the other members
  evnode.sequencer_ha.secret_rotation:
    secret: passphrase
    src: "{{ evnode_new_passphrase_file }}"
  timeout: 300
  when: not evnode_is_sequencer
