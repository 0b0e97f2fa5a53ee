---
- name: Serve /leader
  evnode.sequencer_ha.client_path:
    state: leader_served
  # The watch services of a running cluster restart one at a time.
  throttle: "{{ 0 if discovery_chain.state == 'single' else 1 }}"
  when: discovery_chain.state != 'regroup' or evnode_joins # the others still watch the old cluster
