---
# New members come from addresses that the rules of the running cluster do not accept yet.
- name: Read the members' source addresses
  ansible.builtin.import_tasks:
    file: read.yml

- name: Add the new members to the Raft firewall
  evnode.sequencer_ha.member_firewall:
    state: firewall_extended
    addresses: "{{ raft_ports_compared.addresses[inventory_hostname] }}"

# Preflight cannot tell a refusal by these rules from a refusal by another firewall.
- name: Test the Raft port from the new members
  when:
    - evnode_joins or inventory_hostname in discovery_chain.readdressed
    - not ansible_check_mode and raft_ports_listening | length > 0
  block:
    - name: Connect to the running members' Raft port
      evnode.sequencer_ha.rtt_info:
        peers: "{{ raft_ports_listening }}"
        count: 1
        port: "{{ raft_ports_in_use | int }}"
        ports: ["{{ raft_ports_in_use | int }}"]
      timeout: 60
      register: raft_ports_probed
    - name: Check that the new member reaches the Raft port
      ansible.builtin.assert:
        that:
          - raft_ports_blocked | length == 0
        fail_msg: >-
          Connections to TCP port {{ raft_ports_in_use }} on {{ raft_ports_blocked | join(', ') }} are blocked, although
          the Raft firewall allows this host. Open that port in the other firewalls between these hosts, also for source
          ports below 1024.
        quiet: true
