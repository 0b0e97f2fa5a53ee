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

# Once in a run: a membership change keeps the original configuration that the members had before its rollback.
- name: Read the recorded original configuration
  ansible.builtin.include_tasks:
    file: read.yml
  when: node_config_on_disk is not defined and (evnode_is_sequencer or discovery_chain.state != 'single')
