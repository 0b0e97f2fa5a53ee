---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [rollback]

- name: Roll back to the single sequencer
  ansible.builtin.import_playbook: parts/rollback.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
