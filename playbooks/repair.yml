---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [repair]

- name: Start stopped members, and repair their files and services
  ansible.builtin.import_playbook: parts/repair.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
