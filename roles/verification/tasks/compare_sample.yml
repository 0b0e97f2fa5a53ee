---
- name: Read a sample of the blocks
  evnode.sequencer_ha.fork_info:
    unit: "{{ evnode_unit }}"
    heights: "{{ verification_round.heights }}"
    searches: "{{ verification_round.searches }}"
    chain_id: "{{ verification_round.chain_id }}"
    namespace: "{{ verification_round.namespace }}"
  timeout: 300
  register: verification_sample
  ignore_errors: true # the result then says that the histories could not be compared
  ignore_unreachable: true
  any_errors_fatal: false
  when: inventory_hostname in verification_round.hosts

- name: Compare the samples
  evnode.sequencer_ha.decide:
    about: plan_comparison
    values:
      source: "{{ verification_source }}"
      rounds_done: "{{ verification_round_number + 1 }}"
  run_once: true
  register: verification_round
