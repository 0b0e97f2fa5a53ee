---
- name: Write the member's evnode.yaml and command line
  evnode.sequencer_ha.member_config:
    cluster: "{{ evnode_cluster }}"
    peer_ids: "{{ evnode_peer_ids }}"
    round_trip_ms: "{{ evnode_max_rtt_ms }}"
    stage: final
    modes: [raft]
    previous: "{{ restart_previous | default(false) }}"
    da_start_height: "{{ restart_da_start_height | default(0) }}"
    keep_time: "{{ restart_keep_time | default(false) }}"
  register: node_config_written # noqa: var-naming[no-role-prefix] later tasks need the latest write of either role
  no_log: "{{ evnode_secure_logging and not ansible_diff_mode }}" # the module masks the diff itself

# The guard's deadlines are fractions of the block time, so it has to know a new one before its node can lead.
- name: Update the member's services
  evnode.sequencer_ha.member_services:
    state: services_installed
    watch_port: "{{ evnode_http_port }}"
  when: node_config_written.restart_reason | default('') | length > 0
