---
- name: Remove the Raft firewall
  evnode.sequencer_ha.member_firewall:
    state: firewall_removed
