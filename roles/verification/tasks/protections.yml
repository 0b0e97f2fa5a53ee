---
- name: Read the protections of the member
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    protections: true
  timeout: 300
  register: verification_status

- name: Report missing protections
  ansible.builtin.import_tasks:
    file: missing_protections.yml
