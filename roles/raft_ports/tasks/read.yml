---
- name: Read the source addresses and the Raft firewall rules
  evnode.sequencer_ha.member_firewall:
    state: firewall_read
  register: raft_ports_read

- name: Find missing or outdated Raft firewall rules
  evnode.sequencer_ha.decide:
    about: raft_ports
  run_once: true
  register: raft_ports_compared
