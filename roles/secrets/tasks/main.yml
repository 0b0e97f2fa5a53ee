---
- name: Read the keys on the sequencer
  ansible.builtin.import_tasks:
    file: read.yml

- name: Write the keys on the new members, and decrypt the signing key as a test
  ansible.builtin.import_tasks:
    file: write.yml
  vars:
    secrets_tests_signer: "{{ evnode_node.signer.type == 'file' }}"
  when: evnode_joins

- name: Check that the signing key was decrypted
  ansible.builtin.assert:
    that:
      - not secrets_written.signer_problem
    fail_msg: "{{ secrets_written.signer_problem | default('', true) }}"
    quiet: true
  when: secrets_written.signer_problem is defined
