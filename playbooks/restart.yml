---
# The same as migrate.yml with this tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [restart]

- name: Roll out changes with a rolling restart
  ansible.builtin.import_playbook: parts/restart.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
