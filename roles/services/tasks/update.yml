---
# For a single sequencer, which needs no guard, so all hosts can restart their services at once.
- name: Update the services that the host already has
  evnode.sequencer_ha.member_services:
    state: services_installed
    watch_port: "{{ evnode_http_port }}"
    only_installed: true
