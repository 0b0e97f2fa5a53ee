---
# After a failure the members say who makes blocks: what is not asked is not known.
- name: Read every node twice, one block time apart
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    newest: 1
    grow_by: 1
    grow_timeout: 6
  register: verification_now
  timeout: 60
  ignore_errors: true
  ignore_unreachable: true

- name: Identify the block producer
  evnode.sequencer_ha.decide:
    about: producer
    needs: { chain: discovery_chain, status: verification_now }
  run_once: true
  register: verification_producer
