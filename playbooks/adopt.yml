---
# The same as migrate.yml with this tag.
- name: Check the request
  ansible.builtin.import_playbook: parts/begin.yml
  vars:
    playbook_tags: [adopt]

- name: Move the sequencer into a systemd unit
  ansible.builtin.import_playbook: parts/adopt.yml

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
