---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [rebuild]

- name: Rebuild a member's data
  ansible.builtin.import_playbook: parts/rebuild.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
