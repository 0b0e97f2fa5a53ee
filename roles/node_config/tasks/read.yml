---
- name: Read the configuration on disk
  evnode.sequencer_ha.config_info:
    unit: "{{ evnode_unit }}"
    setting_types: "{{ evnode_config_overrides | default({}, true) | length > 0 }}"
  timeout: 300
  register: node_config_on_disk
  no_log: true # it may hold a DA token
  # The other members have the same original configuration, and status and rollback must continue.
  ignore_errors: true
  ignore_unreachable: true
  when: not (discovery_self | default({})).unreachable | default(false)
