---
# The runbook: the stages of a migration, or one action that was asked for by its tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  tags: [always]

- name: Run the migration stages unless only an action was requested
  ansible.builtin.import_playbook: >-
    parts/{{ 'no_stage' if ansible_run_tags | default([]) | length == 1
    and ansible_run_tags[0] in ['status', 'adopt', 'backup', 'lead', 'restart', 'rebuild', 'rotate', 'drill', 'rollback', 'remove'] else 'stages' }}.yml

# What has to be asked for is imported only then, so that a migration never speaks of a rollback.
- name: Release the run lock, or run the requested action
  ansible.builtin.import_playbook: >-
    parts/{{ (['status', 'adopt', 'backup', 'lead', 'restart', 'rebuild', 'rotate', 'drill', 'rollback', 'remove']
    | select('in', ansible_run_tags | default([])) | list + ['end']) | first }}.yml
  tags: [always]

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
  tags: [always]
