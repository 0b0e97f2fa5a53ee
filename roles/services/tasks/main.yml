---
# First, so that every guard is running before another one restarts.
- name: Install and start the services on members without a running guard
  evnode.sequencer_ha.member_services:
    state: services_installed
    watch_port: "{{ evnode_http_port }}"
    keep_running_guard: true
  register: services_examined

# A loop instead of throttle, which would continue with the next member after a failure.
- name: Upgrade the services one member at a time
  ansible.builtin.include_tasks:
    file: upgrade.yml
  loop: >-
    {{ ansible_play_hosts | sort | map('extract', hostvars)
       | selectattr('services_examined.is_outdated', 'defined') | selectattr('services_examined.is_outdated')
       | map(attribute='inventory_hostname') | list }}
  loop_control:
    loop_var: services_member
