---
# Nothing here fails: a rollback is the emergency exit.
- name: Test the DA address and token of the single sequencer
  evnode.sequencer_ha.da_info:
    mode: single
  timeout: 60
  register: rollback_da
  ignore_errors: true
  ignore_unreachable: true
  when: evnode_is_sequencer

- name: Evaluate the single sequencer's DA access
  evnode.sequencer_ha.decide:
    about: rollback_warnings
  run_once: true
  register: rollback_da_checked
  ignore_errors: true

- name: Warn about the single sequencer's DA access
  ansible.builtin.debug:
    msg: "{{ rollback_da_checked.lines }}"
  run_once: true
  when: rollback_da_checked.lines | default([]) | length > 0
