---
# Tests the binary with the checksum restart_binary_sha256 on the member restart_binary_host, unless the cluster has
# already run it. That is evnode_program, or else the member's installed binary. Include this file on all members.
- name: Check whether the member has already run the binary
  evnode.sequencer_ha.member_binary:
    state: binaries_recorded
    program_sha256: "{{ restart_binary_sha256 }}"
  timeout: 300
  register: restart_binary_history

- name: Test a binary that is new to the cluster
  when: inventory_hostname == restart_binary_host and not restart_binary_has_run
  block:
    - name: Report that check mode skips the test of the new binary
      ansible.builtin.debug:
        msg: The new binary is not tested with --check. A real run tests it before any member gets it.
      when: ansible_check_mode and evnode_program | length > 0

    - name: Transfer the new binary for the test
      ansible.builtin.include_tasks:
        file: transfer.yml
      vars:
        restart_upgrades: true
      when: not ansible_check_mode and evnode_program | length > 0

    - name: Test the new binary in a sandbox
      evnode.sequencer_ha.member_binary:
        state: binary_tested
        program: "{{ restart_copy if evnode_program else omit }}"
        program_sha256: "{{ restart_binary_sha256 }}"
        allow_unguarded: "{{ evnode_allow_unguarded }}"
      timeout: 900
