---
- name: Read the source addresses and the Raft firewall rules
  ansible.builtin.import_tasks:
    file: read.yml

- name: "Skip: the Raft firewall is up to date"
  ansible.builtin.meta: end_play
  when: raft_ports_compared.differ | length == 0

# They end when the run lock is released.
- name: Open test connections to the other members' Raft ports
  evnode.sequencer_ha.member_firewall:
    state: firewall_probing

- name: Restrict the Raft port to members
  evnode.sequencer_ha.member_firewall:
    state: firewall_installed
    addresses: "{{ raft_ports_compared.addresses[inventory_hostname] }}"
  throttle: 1 # a wrong rule then isolates only one member
  when: inventory_hostname in raft_ports_compared.differ
