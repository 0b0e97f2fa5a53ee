---
- name: Read the node's unit and configuration
  evnode.sequencer_ha.sequencer_info:
    unit: "{{ evnode_unit }}"
    overrides: "{{ evnode_overrides }}"
    judge: "{{ evnode_is_sequencer and 'rollback' not in evnode_run_tags }}"
    material: "{{ evnode_is_sequencer }}"
    config: true
    setting_types: "{{ evnode_config_overrides | default({}, true) | length > 0 }}"
  timeout: 300
  register: discovery_self
  no_log: true # it may hold a DA token
  ignore_errors: true # one error lists all unreadable members
