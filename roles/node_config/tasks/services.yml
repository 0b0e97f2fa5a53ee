---
# First, so that every guard is running before another one restarts.
- name: Install and start the services on members without a running guard
  evnode.sequencer_ha.member:
    state: services_installed
    watch_port: "{{ evnode_http_port }}"
    keep_running_guard: true
  register: node_config_services

# A loop instead of throttle, which would continue with the next member after a failure.
- name: Upgrade the services one member at a time
  ansible.builtin.include_tasks:
    file: services_upgrade.yml
  loop: >-
    {{ ansible_play_hosts | sort | map('extract', hostvars)
       | selectattr('node_config_services.is_outdated', 'defined') | selectattr('node_config_services.is_outdated')
       | map(attribute='inventory_hostname') | list }}
  loop_control:
    loop_var: node_config_member
