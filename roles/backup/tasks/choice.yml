---
# A failure here skips the last play, which would show the health.
- name: Show the health of the chain
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: health.yml
    rolespec_validate: false

- name: Ask whether backups are to contain the secrets
  evnode.sequencer_ha.decide:
    about: require_secrets_choice
  run_once: true
