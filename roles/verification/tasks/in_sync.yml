---
# Read each member's position twice, to decide which are in sync. The whole first reading is older than the second.
- name: Read the members' heights
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    da: "{{ verification_reads_da | default(false) }}" # for the choice of a successor
    reach: true
    endpoints: "{{ verification_endpoints | default([]) }}"
  timeout: 300
  register: verification_reference

- name: Read the heights again one block time later
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    grow_by: 1
    grow_timeout: 10
  timeout: 300
  register: verification_current
