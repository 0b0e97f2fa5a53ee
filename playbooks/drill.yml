---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [drill]

- name: Run a failover drill
  ansible.builtin.import_playbook: parts/drill.yml
