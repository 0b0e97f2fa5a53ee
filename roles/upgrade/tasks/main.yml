---
# First, because later steps write a configuration that only the current unit starts safely.
- name: Upgrade the unit, drop-ins and links (no restart)
  evnode.sequencer_ha.member_unit:
    state: installed
  register: upgrade_unit

# Otherwise a later stage installs them, once the cluster is complete and has a quorum.
- name: Upgrade the services
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.services
    rolespec_validate: false
  when:
    - discovery_chain.state == 'cluster' and not discovery_chain.lacks_quorum
    - not plan_repair.holds_settings | default(false)
