---
# First, because the request size test decides whether DA polling is among the changes.
- name: Check the DA settings
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_access.yml

- name: Check the inventory's settings
  ansible.builtin.include_tasks:
    file: check.yml
  vars:
    node_config_strict: true

# A member that restarts with a token that its DA node refuses would stop publishing as soon as it leads.
- name: Check that the DA nodes accept the settings in the inventory
  evnode.sequencer_ha.decide:
    about: require_da_access
  run_once: true

- name: Restore the unit, drop-ins and links (no restart)
  evnode.sequencer_ha.member_unit:
    state: installed
  when: node_config_checked.states[inventory_hostname].drift | default([]) | length > 0
