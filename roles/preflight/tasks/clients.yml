---
- name: Read the execution client's credentials
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: live.yml
  when: preflight_client_has_password

# Before the ports are opened, which happens for half a minute only.
- name: Read the execution clients
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.provision
    tasks_from: client_info.yml
  vars:
    provision_installs: false
  when: discovery_chain.joining | length > 0
