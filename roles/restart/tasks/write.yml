---
- name: Write the member's configuration
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: write.yml
  vars:
    node_config_modes: [raft]
    node_config_stage: final

# The guard's deadlines are fractions of the block time, so it has to know a new one before its node can lead.
- name: Update the member's services
  evnode.sequencer_ha.member:
    state: services_installed
    watch_port: "{{ evnode_http_port }}"
  when: node_config_written.restart_reason | default('') | length > 0
