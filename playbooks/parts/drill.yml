---
- name: Run a failover drill
  ansible.builtin.import_playbook: action.yml
  vars:
    action_title: Run a failover drill
    action_role: drill
    action_left: >-
      The injected failure ends by itself after ten seconds. Check with
      {{ lookup('evnode.sequencer_ha.run_value', 'commands').status }} that all members are back in
      sync.
