---
# The runbook: the stages of a migration, or one action that was requested by its tag.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  tags: [always]

# A tag of an importing playbook selects every stage, so a repair must not import them.
- name: Run the migration stages unless only an action was requested
  ansible.builtin.import_playbook: parts/{{ 'no_stage' if run_is_repair or run_is_only_action else 'stages' }}.yml
  vars:
    run_is_repair: "{{ 'repair' in ansible_run_tags | default([]) }}"
    run_is_only_action: >-
      {{ ansible_run_tags | default([]) | length == 1 and lookup('evnode.sequencer_ha.run_value', 'action') != '' }}

# An action is imported only on request, so that the output of a migration never mentions a rollback.
- name: Release the run lock, or run the requested action
  ansible.builtin.import_playbook: parts/{{ lookup('evnode.sequencer_ha.run_value', 'action') or 'end' }}.yml
  tags: [always]

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
  tags: [always]
