---
# Included, because a skipped task would overwrite the result of the previous round.
- name: Run a round of the comparison
  ansible.builtin.include_tasks:
    file: compare_sample.yml
  when: verification_round.hosts | default([]) | length > 0
