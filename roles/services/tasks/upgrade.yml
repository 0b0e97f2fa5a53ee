---
- name: Upgrade and restart the member's services
  evnode.sequencer_ha.member_services:
    state: services_installed
    watch_port: "{{ evnode_http_port }}"
  any_errors_fatal: true
  when: inventory_hostname == services_member
