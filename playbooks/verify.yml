---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [verify]

- name: Verify block continuity
  ansible.builtin.import_playbook: parts/verify.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
