---
# If a run_once task sets the first fact of a run, ansible-core 2.21 shares one fact dictionary among all hosts. Each then uses
# the Python interpreter that was discovered last, on any host.
- name: Start discovery on every host
  ansible.builtin.set_fact:
    discovery_began: true

- name: Read the node's unit and configuration
  evnode.sequencer_ha.sequencer_info:
    unit: "{{ evnode_unit }}"
    overrides: "{{ evnode_overrides }}"
    judge: "{{ evnode_is_sequencer and 'rollback' not in evnode_run_tags }}"
    material: "{{ evnode_is_sequencer }}"
    config: true
    setting_types: "{{ evnode_config_overrides | default({}, true) | length > 0 }}"
  timeout: 300
  register: discovery_self
  no_log: true # it may hold a DA token
  ignore_errors: true # one error lists all unreadable members

- name: Determine the chain's state and the required steps
  evnode.sequencer_ha.decide:
    about: describe_chain
  run_once: true
  register: discovery_chain

- name: Generate the run's one-time keys
  ansible.builtin.set_fact:
    discovery_run_key: "{{ lookup('ansible.builtin.password', '/dev/null', length=32) }}"
    discovery_handover_key: "{{ lookup('ansible.builtin.password', '/dev/null', length=64, chars=['ascii_letters', 'digits']) }}"
  run_once: true
  no_log: true
  when: discovery_run_key is not defined
