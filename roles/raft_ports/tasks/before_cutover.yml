---
# They end when the run lock is released.
- name: Open test connections to the future Raft ports
  evnode.sequencer_ha.member_firewall:
    state: firewall_probing
  register: raft_ports_read

- name: Collect the members' source addresses
  evnode.sequencer_ha.decide:
    about: raft_ports
  run_once: true
  register: raft_ports_compared

# On all hosts at once, because no node uses this port yet.
- name: Test and install the Raft firewall
  evnode.sequencer_ha.member_firewall:
    state: firewall_installed
    addresses: "{{ raft_ports_compared.addresses[inventory_hostname] }}"
    must_restrict: true
  register: raft_ports_prepared
