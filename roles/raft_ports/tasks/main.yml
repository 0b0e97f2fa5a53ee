---
- name: Read the source addresses and the Raft firewall rules
  ansible.builtin.import_tasks:
    file: read.yml

- name: "Skip: the Raft firewall is up to date"
  ansible.builtin.meta: end_play
  when: raft_ports_compared.differ | length == 0

- name: Update the Raft firewall
  block:
    - name: Open test connections to the other members' Raft ports
      evnode.sequencer_ha.member:
        state: firewall_probing
    - name: Restrict the Raft port to members
      evnode.sequencer_ha.member:
        state: firewall_installed
        addresses: "{{ raft_ports_compared.addresses[inventory_hostname] }}"
      throttle: 1 # a wrong rule then isolates only one member
      when: inventory_hostname in raft_ports_compared.differ
  always:
    # The systemd module fails for a transient unit that has already exited.
    - name: Stop the test connections
      ansible.builtin.command: # noqa: command-instead-of-module
        argv: [systemctl, stop, "evnode-raft-calls-{{ evnode_unit }}.service"]
      failed_when: false
      changed_when: false
      when: not ansible_check_mode
