---
# Nothing here fails: a rollback is the emergency exit.
- name: Compare the cluster's settings with the single sequencer's
  evnode.sequencer_ha.decide:
    about: check_rollback_config
  run_once: true
  register: node_config_checked # noqa: var-naming[no-role-prefix] the role node_config uses it in place of its own check
  ignore_errors: true

- name: List the settings that the rollback keeps or changes
  ansible.builtin.debug:
    msg: "{{ node_config_checked.lines | default([rollback_not_compared]) }}"
  vars:
    rollback_not_compared: >-
      WARNING: The rollback may revert settings, because they could not be compared: {{ node_config_checked.msg
      | default('no message') }}
  run_once: true
  when: node_config_checked is failed or node_config_checked.lines | length > 0

- name: Check the single sequencer's DA access
  ansible.builtin.include_tasks:
    file: da_access.yml
