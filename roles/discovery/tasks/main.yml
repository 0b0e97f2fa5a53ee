---
# If a run_once task sets the first fact of a run, ansible-core 2.21 shares one fact dictionary among all hosts. Each then uses
# the Python interpreter that was discovered last, on any host.
- name: Start discovery on every host
  ansible.builtin.set_fact:
    discovery_began: true

- name: Read the members
  ansible.builtin.import_tasks:
    file: read.yml

- name: Choose the member that supplies settings and keys
  evnode.sequencer_ha.decide:
    about: choose_reference
  run_once: true
  register: discovery_reference

- name: Let another member act as the sequencer host
  ansible.builtin.include_tasks:
    file: reference.yml
  when: discovery_reference.kind != 'inventory' and evnode_is_sequencer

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
