---
- name: Gather the inputs for evnode.yaml
  ansible.builtin.include_tasks:
    file: sources.yml
  when: not evnode_sources_known

- name: Check the inventory's settings in a run without preflight
  ansible.builtin.include_tasks:
    file: check.yml
  when: node_config_checked is not defined and preflight_result is not defined

# Preflight leaves nothing on the hosts, and its request size test decides whether a new member polls.
- name: Test the DA address in a run without preflight
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_access.yml
  when: evnode_da_polling | bool and preflight_da is not defined and verification_da_access is not defined

- name: Write the configuration
  ansible.builtin.import_tasks:
    file: write.yml
