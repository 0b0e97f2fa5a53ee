---
- name: Read the new binary
  ansible.builtin.import_tasks:
    file: checksum.yml
- name: Check that the binary can be replaced on every member
  evnode.sequencer_ha.member:
    state: restart_checked
    program: "{{ restart_copy }}"
    program_sha256: "{{ restart_sha256 }}"
  timeout: 300
  when: restart_upgrades
- name: Report that check mode skips the version check
  ansible.builtin.debug:
    msg: The ev-node version of the new binary is not checked with --check. A real run checks it before the first restart.
  run_once: true
  when: ansible_check_mode
