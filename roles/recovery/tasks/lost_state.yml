---
- name: Read the Raft state of the stopped members
  evnode.sequencer_ha.outage_info:
    unit: "{{ evnode_unit }}"
  timeout: 60
  register: recovery_stopped
  when: inventory_hostname in discovery_chain.starting

- name: Find the members that have lost their Raft state
  evnode.sequencer_ha.decide:
    about: find_lost_state
  run_once: true
  register: recovery_lost
