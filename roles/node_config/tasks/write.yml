---
- name: Write the member's evnode.yaml and command line
  evnode.sequencer_ha.member_config:
    cluster: "{{ node_config_cluster }}"
    peer_ids: "{{ evnode_peer_ids }}"
    round_trip_ms: "{{ evnode_max_rtt_ms }}"
    stage: "{{ node_config_stage }}"
    modes: "{{ node_config_modes }}"
    after_restart: "{{ node_config_after_restart }}"
    previous: "{{ node_config_previous }}"
    da_start_height: "{{ node_config_da_start_height }}"
    keep_time: "{{ node_config_keep_time }}"
  register: node_config_written
  no_log: "{{ evnode_secure_logging and not ansible_diff_mode }}" # the module masks the diff itself
