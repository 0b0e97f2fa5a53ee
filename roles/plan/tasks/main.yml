---
- name: Compare the cluster's configuration with the inventory
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: check.yml
  when: >-
    discovery_chain.state not in ['single', 'unknown']
    or (discovery_chain.state == 'single' and hostvars[evnode_sequencer_host].evnode_config_overrides | default({}, true) | length > 0)

- name: Read the client path of the cluster
  ansible.builtin.include_tasks:
    file: client_path.yml
  when: clients_read is not defined and discovery_chain.state not in ['single', 'unknown'] and evnode_client_parts | length > 0

- name: Read the full nodes beside an adopted member
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.full_nodes
    tasks_from: inspect.yml
    rolespec_validate: false
  when: inventory_hostname in lookup('evnode.sequencer_ha.run_value', 'compose_hosts') and 'repair' not in evnode_run_tags

- name: Build the plan
  evnode.sequencer_ha.decide:
    about: plan_run
  run_once: true
  register: plan_made

- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ plan_made.shown }}"
  run_once: true
