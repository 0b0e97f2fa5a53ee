---
# Finds where the hosts' histories part. Without a sign of a fork, no host is contacted.
- name: Look for signs of a fork
  evnode.sequencer_ha.decide:
    about: plan_comparison
    values:
      source: "{{ verification_source }}"
      rounds_done: 0
  run_once: true
  register: verification_round

- name: Compare the hosts' histories
  ansible.builtin.include_tasks:
    file: compare_rounds.yml
  when: verification_round.hosts | default([]) | length > 0
