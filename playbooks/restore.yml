---
# The same as migrate.yml with this tag.
- name: Check the request
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [restore]

- name: Restore the sequencer from a backup
  ansible.builtin.import_playbook: parts/restore.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
