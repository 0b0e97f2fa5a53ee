---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [maintenance]

- name: Stop a member for maintenance
  ansible.builtin.import_playbook: parts/maintenance.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
