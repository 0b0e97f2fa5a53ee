---
# Runs before the test ports are opened, because they stay open for only 30 s.
- name: Read the execution clients
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.provision
    tasks_from: client_info.yml
  vars:
    provision_installs: false
  when: evnode_execution_rpc | length > 0 and discovery_chain.joining | length > 0

# Every finding is collected, and none hides another: no task here fails.
- name: Inspect the host and test the signing key
  evnode.sequencer_ha.host_info:
    address: "{{ evnode_me.address }}"
    unit: "{{ evnode_unit }}"
    profile: "{{ evnode_node }}"
    raft_dir: "{{ evnode_cluster.raft_dir }}"
    role: "{{ 'joiner' if evnode_joins else 'sequencer' if evnode_is_sequencer and discovery_chain.state == 'single' else omit }}"
    run_key: "{{ discovery_run_key }}"
    arguments: "{{ evnode_live.arguments | default(omit) if preflight_client_has_password else omit }}"
    ports: "{{ preflight_ports.probed }}"
    copy_ports: "{{ preflight_ports.for_copy }}"
    client_unit: "{{ evnode_client_unit if evnode_copies_client else '' }}"
    execution_service: "{{ evnode_client_unit }}"
    test_binary: "{{ evnode_is_sequencer and discovery_chain.state == 'single' }}"
    signer: "{{ evnode_is_sequencer and (evnode_node.signer | default({})).type | default('') == 'file' and evnode_node.passphrase_file is not none }}"
  timeout: 300
  register: preflight_host
  ignore_errors: true # a host that was not read is reported with all other problems

- name: Open the probe ports
  evnode.sequencer_ha.probe_ports:
    state: present
    address: "{{ evnode_me.address }}"
    ports: "{{ preflight_ports.opened + preflight_host.host.copy_ports }}"
  timeout: 300
  register: preflight_listener
  ignore_errors: true # the ports are then probed without a listener
  when: preflight_host.host is defined and (preflight_ports.opened + preflight_ports.for_copy) | length > 0

- name: Measure the RTT, and probe the members' ports and the DA node
  evnode.sequencer_ha.rtt_info:
    peers: "{{ evnode_cluster.members | rejectattr('name', 'eq', inventory_hostname) }}"
    count: 20
    interval: 0.015
    port: "{{ evnode_cluster.port }}"
    ports: "{{ preflight_ports.probed }}"
    endpoints: "{{ discovery_chain.endpoints[inventory_hostname] | default([]) + preflight_copy_endpoints }}"
    from_controller:
      name: "{{ inventory_hostname }}"
      address: "{{ evnode_me.address }}"
      ports: "{{ preflight_ports.raft }}"
  timeout: 300
  register: preflight_rtt
  ignore_errors: true # so are connections that were not measured

- name: Close the probe ports
  evnode.sequencer_ha.probe_ports:
    state: absent
  timeout: 300
  ignore_errors: true # noqa: ignore-errors they close after 30 s anyway
  when: preflight_listener.opened | default([]) | length > 0

- name: Test the member's DA token, funds and start height
  evnode.sequencer_ha.da_info:
    mode: raft
  timeout: 300
  register: preflight_da
  ignore_errors: true # it is reported as unchecked

- name: Test the client path
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: probe.yml
  when: evnode_client_parts | length > 0 or evnode_http_port | int > 0
