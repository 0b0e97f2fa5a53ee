---
- name: Compare the members' chain rules
  ansible.builtin.import_tasks:
    file: chain_compare.yml

- name: Plan the rollout of the chain file
  evnode.sequencer_ha.decide:
    about: plan_chain_file
  run_once: true
  register: restart_chain

# Every member gets the upload first, because each tests it with its own client before any member restarts.
- name: Transfer the chain file
  ansible.builtin.include_tasks:
    file: chain_transfer.yml
  vars:
    restart_chain_transfer: "{{ restart_chain }}"
  when: restart_chain.uploads | length > 0 and not ansible_check_mode
