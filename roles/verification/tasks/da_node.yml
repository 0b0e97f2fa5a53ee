---
# A node that starts while its DA node hangs produces no block for minutes, so every restart checks this first.
- name: Query the DA node
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    endpoints: "{{ discovery_chain.endpoints[inventory_hostname] | default([]) }}"
  timeout: 60
  register: verification_da
- name: Check that the DA node responds
  ansible.builtin.assert:
    that:
      - verification_da.hanging | length == 0
    fail_msg: "{{ verification_da.hanging }}"
    quiet: true
