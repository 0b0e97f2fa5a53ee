---
- name: Read the node's status
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    compare: 20 # beyond what the watch service has compared
    protections: true
  timeout: 300
  register: verification_status

- name: Build the status table
  evnode.sequencer_ha.decide:
    about: status
    needs: { status: verification_status }
  run_once: true
  register: verification_members

- name: Show the status table
  ansible.builtin.debug:
    msg: "{{ verification_members.lines }}"
  run_once: true

- name: Report missing protections
  ansible.builtin.import_tasks:
    file: missing_protections.yml

- name: Check that blocks are being produced
  ansible.builtin.assert:
    that:
      - verification_members.standstill | length == 0
    fail_msg: "{{ verification_members.standstill }}"
    quiet: true
  run_once: true
