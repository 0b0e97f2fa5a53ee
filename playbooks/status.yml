---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [status]

- name: Show the cluster status
  ansible.builtin.import_playbook: parts/status.yml
