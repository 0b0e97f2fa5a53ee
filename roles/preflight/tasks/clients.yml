---
- name: Read the execution client's credentials
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: live.yml
  when: preflight_client_has_password

# Runs before the test ports are opened, because they stay open for only 30 s.
- name: Read the execution clients
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.provision
    tasks_from: client_info.yml
  vars:
    provision_installs: false
  when: discovery_chain.joining | length > 0
