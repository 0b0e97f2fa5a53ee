---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [remove]

- name: Remove keys and units from the joiners
  ansible.builtin.import_playbook: parts/remove.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
