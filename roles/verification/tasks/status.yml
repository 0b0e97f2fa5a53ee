---
- name: Show the health of the chain
  ansible.builtin.import_tasks:
    file: health.yml

- name: Fail because of the chain's health
  ansible.builtin.fail:
    msg: "{{ verification_summary.failure }}"
  run_once: true
  when: verification_summary.failure | length > 0
