---
- name: Show the health of the chain
  ansible.builtin.import_tasks:
    file: health.yml

- name: Fail because of the chain's health
  ansible.builtin.fail:
    msg: "{{ verification_summary.failure }}"
  vars:
    stage_hides_hosts: true
    # AWX marks the hosts on which this task fails.
    verification_faulty: "{{ verification_summary.faulty | default([]) | select('in', ansible_play_batch) | list }}"
  any_errors_fatal: true
  when:
    - verification_summary.failure | length > 0
    - inventory_hostname in verification_faulty or verification_faulty | length == 0
