---
- name: Run the node as a full node
  evnode.sequencer_ha.member:
    state: following
    cluster: "{{ rollback_cluster }}"
- name: Wait for the node to catch up
  evnode.sequencer_ha.follow_progress:
    unit: "{{ evnode_unit }}"
    target_height: "{{ rollback_check.floor }}"
    timeout: "{{ evnode_follow_timeout }}"
  timeout: "{{ evnode_follow_timeout | int + 300 if evnode_follow_timeout | int > 0 else 0 }}"
