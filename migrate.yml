---
# The command of the README, for a plain checkout.
- name: Migrate the sequencer to a Raft cluster
  ansible.builtin.import_playbook: evnode.sequencer_ha.migrate
