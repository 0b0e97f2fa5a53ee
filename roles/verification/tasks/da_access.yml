---
# A member that restarts with a token that its DA node refuses would stop publishing as soon as it leads.
- name: Test the DA address and token in the inventory
  evnode.sequencer_ha.da_info:
    mode: raft
    unit: "{{ evnode_unit }}"
  timeout: 300
  register: verification_da_access
  ignore_errors: true # the health of the chain reports a member whose access is unknown
  when: not discovery_self.unreachable | default(false)

- name: Check that the DA nodes accept the settings in the inventory
  evnode.sequencer_ha.decide:
    about: require_da_access
  run_once: true
