---
- name: Check that a URL comes with a checksum
  ansible.builtin.assert:
    that:
      - not restart_from_url or evnode_program_sha256 is regex('^[0-9a-fA-F]{64}$')
    fail_msg: >-
      A URL in evnode_program needs a checksum. Set evnode_program_sha256 to the SHA-256 of {{ evnode_program }} (it is
      now '{{ evnode_program_sha256 }}'). Nothing was changed.
    quiet: true
  run_once: true
- name: Read the checksum of the new binary
  ansible.builtin.stat:
    path: "{{ evnode_program }}"
    checksum_algorithm: sha256
  register: restart_file
  delegate_to: localhost
  become: false
  run_once: true
  when: not restart_from_url
- name: Check that the binary exists
  ansible.builtin.assert:
    that:
      - restart_from_url or restart_file.stat.isreg | default(false)
    fail_msg: "There is no file {{ evnode_program }} on the controller. Correct evnode_program. Nothing was changed."
    quiet: true
  run_once: true
- name: Check the checksum of the binary
  ansible.builtin.assert:
    that:
      - evnode_program_sha256 | lower in ['', restart_sha256]
    fail_msg: >-
      {{ evnode_program }} has the SHA-256 {{ restart_sha256 }}, but evnode_program_sha256 is {{ evnode_program_sha256 }}.
      Correct the file or the checksum. Nothing was changed.
    quiet: true
  run_once: true
