---
# The sequencer host goes first, and the others get its files. Each encryption gives different bytes, and the playbook
# remove only deletes exact copies.
- name: Install the key with the new passphrase on the sequencer host
  evnode.sequencer_ha.secret_rotation:
    secret: passphrase
    src: "{{ evnode_new_passphrase_file }}"
  timeout: 300
  when: evnode_is_sequencer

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
