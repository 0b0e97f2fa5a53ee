---
# Read twice, because the hosts' records must be older than the Raft logs that are compared with them.
- name: Read the watch service's records
  evnode.sequencer_ha.outage_info:
    unit: "{{ evnode_unit }}"
  timeout: 60
  register: recovery_recorded
- name: Read the Raft logs
  evnode.sequencer_ha.outage_info:
    unit: "{{ evnode_unit }}"
  timeout: 60
  register: recovery_outage
