---
- name: Read the hosts
  ansible.builtin.import_tasks:
    file: read.yml

- name: Refuse flags that would expose the admin API
  evnode.sequencer_ha.decide:
    about: refuse_admin_flags
  run_once: true
