---
- name: Compare the configuration with the inventory
  evnode.sequencer_ha.decide:
    about: check_config
    values:
      strict: "{{ node_config_strict | bool }}"
  run_once: true
  register: node_config_checked

- name: Show the configuration changes
  ansible.builtin.debug:
    msg: "{{ node_config_checked.lines }}"
  run_once: true
  when: node_config_checked.lines | length > 0

# The types were read only if there are overrides, and only from a binary that is safe to run.
- name: Let the node's binary validate the new settings
  evnode.sequencer_ha.member_files:
    state: config_checked
  timeout: 120
  any_errors_fatal: true
  when:
    - node_config_strict | bool and evnode_program | length == 0
    - discovery_self.config.setting_types | default({}, true) | length > 0
    - node_config_checked.states[inventory_hostname].changes | default([]) | length > 0
      or (discovery_chain.state == 'single' and evnode_is_sequencer)
