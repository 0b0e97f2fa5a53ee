---
# Another tool may have replaced or removed the members' units and files.
- name: Check the inventory's settings
  ansible.builtin.include_tasks:
    file: check.yml
  when: node_config_checked is not defined

- name: Recreate missing configuration files
  ansible.builtin.include_tasks:
    file: lost.yml
  when: discovery_chain.hosts_without_config | length > 0

- name: Restore the unit, drop-ins and links (no restart)
  evnode.sequencer_ha.member_unit:
    state: installed

- name: Upgrade the watch and guard services
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.services
  when: discovery_chain.state == 'cluster' and not plan_repair.holds_settings | default(false)
