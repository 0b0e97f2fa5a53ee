---
- name: Check that the guard works with the new leader's binary
  evnode.sequencer_ha.member_binary:
    state: guard_checked
    allow_unguarded: "{{ evnode_allow_unguarded }}"
    has_run: "{{ restart_upgrade.has_run }}"
    timeout: "{{ evnode_block_timeout }}"
  register: restart_guarded
  ignore_errors: true # revert.yml reports it
