---
- name: Gather the inputs for evnode.yaml
  ansible.builtin.include_tasks:
    file: sources.yml
  when: not evnode_sources_known

- name: Check the inventory's settings in a run without preflight
  ansible.builtin.include_tasks:
    file: check.yml
  when: node_config_checked is not defined and preflight_result is not defined

- name: Write the configuration
  ansible.builtin.import_tasks:
    file: write.yml
