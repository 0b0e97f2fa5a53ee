---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [resume]

- name: End a maintenance or a halt
  ansible.builtin.import_playbook: parts/resume.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
