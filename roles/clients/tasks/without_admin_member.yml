---
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true

- name: Check that the other members are in sync
  evnode.sequencer_ha.decide:
    about: require_peers_in_sync
    values:
      member: "{{ clients_member }}"
      has_joined: true
  run_once: true
  register: clients_admin_gate

- name: Restart the member with its execution client, and wait until it is in sync
  evnode.sequencer_ha.member:
    state: joined
    leader_too: true
    successor: "{{ clients_admin_gate.successor | default(omit) }}"
    client: "{{ evnode_execution_client | default(omit, true) }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  vars:
    stage_host_done: has restarted without the admin API, and is in sync.
  when: inventory_hostname == clients_member
