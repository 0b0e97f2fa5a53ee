---
- name: Read the live configuration, including secrets
  evnode.sequencer_ha.sequencer_info:
    unit: "{{ evnode_unit }}"
    overrides: "{{ evnode_overrides }}"
    material: true
  timeout: 300
  register: node_config_material
  no_log: "{{ evnode_secure_logging }}" # it may hold a DA token
  when: evnode_is_sequencer
