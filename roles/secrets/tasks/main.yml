---
- name: Read the keys on the sequencer
  ansible.builtin.import_tasks:
    file: read.yml

- name: Write the keys on the new members
  ansible.builtin.import_tasks:
    file: write.yml
  when: evnode_joins

- name: Decrypt the signing key as a test
  evnode.sequencer_ha.host_info:
    profile: "{{ evnode_node }}"
    signer: true
  timeout: 300
  register: secrets_opened
  when: evnode_joins and evnode_node.signer.type == 'file' and not ansible_check_mode # check mode has not copied the key
- name: Check that the signing key was decrypted
  ansible.builtin.assert:
    that:
      - not secrets_opened.host.signer_problem
    fail_msg: "{{ secrets_opened.host.signer_problem | default('', true) }}"
    quiet: true
  when: secrets_opened is not skipped
