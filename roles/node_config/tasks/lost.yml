---
- name: Gather the remaining configuration inputs
  ansible.builtin.include_tasks:
    file: sources.yml

- name: Recreate the member's missing configuration
  ansible.builtin.include_tasks:
    file: main.yml
  vars:
    node_config_stage: final
  when: inventory_hostname in discovery_chain.hosts_without_config

- name: Switch the member back to Raft mode
  evnode.sequencer_ha.member_raft:
    state: mode_restored
  when: inventory_hostname in discovery_chain.hosts_without_config
