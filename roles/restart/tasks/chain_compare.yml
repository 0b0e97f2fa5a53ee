---
- name: Read the execution client's chain rules
  evnode.sequencer_ha.member_chain_file:
    state: compared
    client: "{{ evnode_execution_client | default(omit, true) }}"
  timeout: 300
  register: restart_chain_compared
  when: evnode_execution_client | length > 0
