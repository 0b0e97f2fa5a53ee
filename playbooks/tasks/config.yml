---
# The stage config of parts/stages.yml, for a cutover that runs without it.
- name: Prepare a change of members
  ansible.builtin.include_tasks:
    file: change.yml
  when: discovery_chain.state in ['regroup', 'replace'] or discovery_chain.removals is not none
- name: Stage the cluster configuration
  ansible.builtin.import_tasks:
    file: stage.yml
  vars:
    stage_role: node_config
    node_config_stage: "{{ 'final' if discovery_chain.state == 'replace' else 'first' }}"
  when: discovery_chain.state in ['single', 'regroup'] or inventory_hostname in discovery_chain.joining and discovery_chain.state == 'replace'
