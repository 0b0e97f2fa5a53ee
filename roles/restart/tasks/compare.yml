---
- name: Compare the member's binaries with the new one
  evnode.sequencer_ha.member_binary:
    state: binary_compared
    program: "{{ restart_copy }}"
    program_sha256: "{{ restart_sha256 }}"
  timeout: 300
  register: restart_compared
