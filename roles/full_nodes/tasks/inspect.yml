---
- name: Compare the full nodes' peers with the members
  evnode.sequencer_ha.compose_projects:
    state: inspected
    unit: "{{ evnode_unit }}"
  register: full_nodes_inspected
  ignore_errors: true # the stage then runs, and reports the cause
