---
- name: Read from where members connect, and who reaches the Raft port now
  ansible.builtin.import_tasks:
    file: read.yml

- name: "Skip: only members reach the Raft ports already"
  ansible.builtin.meta: end_play
  when: raft_ports_compared.differ | length == 0

- name: Close the Raft ports that other hosts reach
  block:
    - name: Connect to the Raft ports of the other members, as the node does
      evnode.sequencer_ha.member:
        state: calling
    - name: Let only members reach the Raft port of this one
      evnode.sequencer_ha.member:
        state: closed
        addresses: "{{ raft_ports_compared.addresses[inventory_hostname] }}"
      throttle: 1 # a wrong rule then costs one member
      when: inventory_hostname in raft_ports_compared.differ
  always:
    # The systemd module fails for a transient unit that has already exited.
    - name: Stop the test connections
      ansible.builtin.command: # noqa: command-instead-of-module
        argv: [systemctl, stop, "evnode-raft-calls-{{ evnode_unit }}.service"]
      failed_when: false
      changed_when: false
      when: not ansible_check_mode
