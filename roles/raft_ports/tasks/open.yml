---
- name: Remove the Raft firewall
  evnode.sequencer_ha.member:
    state: firewall_removed
