---
- name: Check block production and the plan approval
  evnode.sequencer_ha.decide:
    about: approval
    needs: { chain: discovery_chain }
    uses:
      host_facts: preflight_host
      connections: preflight_rtt
      client_source: provision_client_source
      new_clients: provision_client
  run_once: true

- name: Acquire the run lock on the member
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    mode: "{{ (discovery_self.sequencer | default({})).mode | default(omit) }}"
    take_over: "{{ evnode_take_over }}"
  register: lock_taken
