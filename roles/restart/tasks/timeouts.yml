---
- name: Find the current leader
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
  timeout: 300
  register: restart_asked

- name: Write the followers' Raft timeouts
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: write.yml
  vars:
    node_config_modes: [raft]
    node_config_stage: final
    node_config_after_restart: true
  when: not restart_is_leader

- name: Restart the followers with the new timeouts
  evnode.sequencer_ha.member:
    state: joined
    client: "{{ evnode_execution_client | default(omit, true) }}"
    timeout: "{{ evnode_block_timeout }}"
  throttle: 1 # never two members down at the same time
  register: restart_shortened
  when: not restart_is_leader

# The leader comes last. If its node exited while the others still had long timeouts, it could restart before the election.
- name: Write the leader's Raft timeouts (no restart)
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: write.yml
  vars:
    node_config_modes: [raft]
    node_config_stage: final
    node_config_after_restart: true
    node_config_keep_time: true
  when: restart_is_leader
