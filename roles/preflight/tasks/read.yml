---
- name: Read the execution clients
  ansible.builtin.include_tasks:
    file: clients.yml
  when: evnode_execution_rpc | length > 0

# Every finding is collected, and none hides another: no task here fails.
- name: Inspect the host, test the signing key and open the probe ports
  evnode.sequencer_ha.host_info:
    address: "{{ evnode_me.address }}"
    unit: "{{ evnode_unit }}"
    profile: "{{ evnode_node }}"
    raft_dir: "{{ evnode_cluster.raft_dir }}"
    role: "{{ 'joiner' if evnode_joins else 'sequencer' if evnode_is_sequencer and discovery_chain.state == 'single' else omit }}"
    run_key: "{{ discovery_run_key }}"
    arguments: "{{ evnode_live.arguments if preflight_client_has_password else omit }}"
    ports: "{{ preflight_ports.probed }}"
    open_ports: "{{ preflight_ports.opened }}"
    copy_ports: "{{ preflight_ports.for_copy }}"
    client_unit: "{{ evnode_client_unit if evnode_copies and evnode_execution_rpc | length > 0 else '' }}"
    signer: "{{ evnode_is_sequencer and (evnode_node.signer | default({})).type | default('') == 'file' and evnode_node.passphrase_file is not none }}"
  timeout: 300
  register: preflight_host
  ignore_errors: true # a host that was not read is reported with all other problems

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

# The systemd module fails for a transient unit that has already exited.
- name: Close the probed ports
  ansible.builtin.command: systemctl stop evnode-probe.service # noqa: command-instead-of-module
  failed_when: false
  register: preflight_closed
  changed_when: false
  ignore_errors: true # they are closed after half a minute anyway

- name: Read the DA settings
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: live.yml
    apply:
      ignore_errors: true # other checks report why the configuration cannot be used

- name: Test the member's DA token, funds and start height
  evnode.sequencer_ha.da_info:
    mode: raft
  timeout: 300
  register: preflight_da
  ignore_errors: true # it is reported as unchecked
