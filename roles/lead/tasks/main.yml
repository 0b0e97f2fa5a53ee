---
- name: Check that every reachable host runs as a member
  ansible.builtin.assert:
    that:
      - discovery_chain.state == 'cluster'
    fail_msg: >-
      A leadership transfer needs a cluster in which every reachable host runs as a member, but the chain's state is
      '{{ discovery_chain.state }}'. Run
      {{ lookup('evnode.sequencer_ha.run_value', 'commands').repair }} first, then try again. Nothing was changed.
    quiet: true
  run_once: true

- name: Read the members' heights, and query the new leader's DA node
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true
    # Not the old leader's: transferring leadership away is the remedy if that one hangs.
    verification_endpoints: "{{ discovery_chain.endpoints[inventory_hostname] | default([]) if lead_is_successor else [] }}"
    lead_is_successor: "{{ inventory_hostname == (evnode_successor | default('', true) or evnode_leader | default('')) }}"

- name: Check that the DA node responds
  ansible.builtin.assert:
    that:
      - verification_reference.hanging | length == 0
    fail_msg: "{{ verification_reference.hanging }}"
    quiet: true
  any_errors_fatal: true

- name: Check that the new leader can produce blocks
  evnode.sequencer_ha.decide:
    about: check_leadership_transfer
  run_once: true
  register: lead_decision

- name: Transfer leadership and wait for the old leader to rejoin
  evnode.sequencer_ha.member:
    state: leadership_transferred
    successor: "{{ lead_decision.successor }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  when: inventory_hostname == lead_decision.leader and inventory_hostname != lead_decision.successor

- name: Find the current leader
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
  timeout: 300
  register: lead_asked
  when: inventory_hostname == lead_decision.successor and not ansible_check_mode

- name: Check that the requested member is the leader
  ansible.builtin.assert:
    that:
      - lead_asked.status.leader is true
    fail_msg: "{{ lead_silent if lead_asked.status.leader is none else lead_defeated }}"
    success_msg: "{{ lead_decision.successor }} is the leader."
  vars:
    lead_silent: >-
      {{ lead_decision.successor }} does not respond after the leadership transfer. Check its log with
      'journalctl -u {{ evnode_unit }}'. When it is in sync, run the same command again.
    lead_defeated: >-
      Another member won the election instead of {{ lead_decision.successor }}. Block production continues. Run the same
      command again.
  when: inventory_hostname == lead_decision.successor and not ansible_check_mode
