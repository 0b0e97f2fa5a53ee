---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [backup]

- name: Back up a member
  ansible.builtin.import_playbook: parts/backup.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
