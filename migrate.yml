---
# The command of the README, for a plain checkout and for AWX, which lists only playbooks at the root of a project.
- name: Migrate the sequencer to a Raft cluster
  ansible.builtin.import_playbook: evnode.sequencer_ha.migrate
