---
- name: Migrate the sequencer to a Raft cluster
  ansible.builtin.import_playbook: ../../migrate.yml
