---
- name: Compare the member's files with the inventory
  evnode.sequencer_ha.member_config:
    cluster: "{{ evnode_cluster }}"
    peer_ids: "{{ evnode_peer_ids }}"
    round_trip_ms: "{{ evnode_max_rtt_ms }}"
    stage: final
    modes: [raft]
  check_mode: true
  diff: "{{ ansible_check_mode and ansible_diff_mode }}"
  changed_when: ansible_check_mode and restart_preview.files | default([]) | selectattr('changed') | length > 0
  register: restart_preview
  no_log: "{{ evnode_secure_logging and not ansible_diff_mode }}" # the module masks the diff itself
