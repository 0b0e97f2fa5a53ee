---
- name: Check the watch and guard services
  evnode.sequencer_ha.member:
    state: services_installed
    watch_port: "{{ evnode_watch_port }}"
  check_mode: true
  changed_when: false
  register: node_config_services

# First, so that every guard is running before another one restarts.
- name: Install and start the services on members without a running guard
  evnode.sequencer_ha.member:
    state: services_installed
    watch_port: "{{ evnode_watch_port }}"
  when: node_config_services.changes | default([]) | length > 0 and not node_config_services.guard_was_active

# A loop instead of throttle, which would continue with the next member after a failure.
- name: Upgrade the services one member at a time
  ansible.builtin.include_tasks:
    file: services_upgrade.yml
  loop: >-
    {{ ansible_play_hosts | sort | map('extract', hostvars)
       | selectattr('node_config_services.changes', 'defined') | selectattr('node_config_services.changes')
       | selectattr('node_config_services.guard_was_active') | map(attribute='inventory_hostname') | list }}
  loop_control:
    loop_var: node_config_member
