---
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true

- name: Check that the cluster keeps its quorum without the member
  evnode.sequencer_ha.decide:
    about: check_maintenance_stop
  run_once: true
  register: maintenance_gate

- name: Transfer leadership if the member leads
  evnode.sequencer_ha.member:
    state: leadership_transferred
    successor: "{{ maintenance_gate.successor }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  when: inventory_hostname == evnode_maintenance and maintenance_gate.successor is defined

- name: Stop the member and record the maintenance on all members
  evnode.sequencer_ha.maintenance:
    unit: "{{ evnode_unit }}"
    name: "{{ inventory_hostname }}"
    members: "{{ groups['evnode_members'] | select('in', evnode_in_maintenance + [evnode_maintenance]) | list }}"
