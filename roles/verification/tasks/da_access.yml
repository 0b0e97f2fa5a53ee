---
- name: Test the DA address and token in the inventory
  evnode.sequencer_ha.da_info:
    mode: raft
    unit: "{{ evnode_unit }}"
  timeout: 300
  register: verification_da_access
  ignore_errors: true # the health of the chain reports a member whose access is unknown
  when: not discovery_self.unreachable | default(false)

- name: Evaluate the DA request size test
  evnode.sequencer_ha.decide:
    about: report_request_size
  run_once: true
  register: verification_da_size

- name: Warn of a DA request size limit
  ansible.builtin.debug:
    msg: "{{ verification_da_size.lines }}"
  run_once: true
  when: verification_da_size.lines | length > 0
