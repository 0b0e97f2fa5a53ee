---
- name: Install HAProxy with the package manager
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.packages
    rolespec_validate: false
  vars:
    packages_wanted: [haproxy]
