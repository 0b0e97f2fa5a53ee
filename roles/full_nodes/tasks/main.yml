---
- name: Drain and recreate the full nodes with all members as peers
  evnode.sequencer_ha.compose_projects:
    state: peered
    unit: "{{ evnode_unit }}"
  register: full_nodes_peered
  when: inventory_hostname in lookup('evnode.sequencer_ha.run_value', 'compose_hosts')

- name: Report the changes to the full nodes
  ansible.builtin.debug:
    msg: "{{ full_nodes_peered.lines }}"
  when: full_nodes_peered.lines | default([]) | length > 0
