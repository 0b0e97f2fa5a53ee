---
# Derived from the inventory and from the results of the role discovery: discovery_chain, and discovery_self on each host.
# Without pipelining Ansible writes the arguments of a module, keys included, to disk on both sides.
ansible_pipelining: true

# Unit names without the suffix .service, which is optional in the inventory.
evnode_unit: "{{ evnode_service | default('ev-node', true) | trim | regex_replace('[.]service$', '') }}"
evnode_named_client_unit: "{{ evnode_execution_service | default('', true) | trim | regex_replace('[.]service$', '') }}"
evnode_client_unit: "{{ evnode_named_client_unit or discovery_chain.execution_units[inventory_hostname] | default('') }}"

# Whether joiners copy a block store, because evnode_seed says so or because discovery chose it.
evnode_copies: "{{ discovery_chain.seed == 'copy' }}"
evnode_copies_client: "{{ evnode_copies and evnode_execution_rpc | length > 0 and not discovery_chain.client_copy_problem }}"

# The tags of this run, as its first task resolved them.
evnode_run_tags: "{{ (hostvars['localhost'].discovery_request | default({})).tags | default(ansible_run_tags) }}"

# The host in evnode_sequencer, unless discovery has chosen another reference.
evnode_sequencer_host: >-
  {{ (discovery_reference | default({})).name | default(groups['evnode_sequencer'] | default([]) | first | default('')) }}
evnode_is_sequencer: "{{ inventory_hostname == evnode_sequencer_host }}"
# Whether this host still has to be provisioned and synced.
evnode_joins: "{{ inventory_hostname in discovery_chain.joining }}"

# The sequencer's profile, and the running or planned cluster.
evnode_node: "{{ discovery_chain.sequencer }}"
evnode_cluster: "{{ discovery_chain.cluster }}"
evnode_me: "{{ evnode_cluster.members | selectattr('name', 'eq', inventory_hostname) | first }}"
# The RPC URL of this host's execution client, empty for a chain without one.
evnode_execution_rpc: "{{ discovery_chain.execution_rpc[inventory_hostname] | default('') }}"
# Empty unless both are known, because stopping, starting and copying a client need both.
evnode_execution_client: >-
  {{ {'unit': evnode_client_unit, 'url': evnode_execution_rpc} if evnode_client_unit and evnode_execution_rpc else {} }}
evnode_client_upload: /var/lib/evnode-ha/{{ evnode_unit }}/client-program # only root can write to this directory

evnode_http_port: "{{ lookup('evnode.sequencer_ha.run_value', 'watch_port') }}"
# The parts of the client path that this run sets up or removes: proxy and peers.
evnode_client_parts: "{{ lookup('evnode.sequencer_ha.run_value', 'client_parts') }}"
evnode_in_maintenance: "{{ lookup('evnode.sequencer_ha.run_value', 'in_maintenance') }}"
evnode_peer_ids: "{{ lookup('evnode.sequencer_ha.run_value', 'peer_ids') }}"
evnode_max_rtt_ms: "{{ lookup('evnode.sequencer_ha.run_value', 'max_rtt_ms') }}"
evnode_sources_known: "{{ lookup('evnode.sequencer_ha.run_value', 'has_config_inputs') }}"

evnode_block_timeout: "{{ lookup('evnode.sequencer_ha.run_value', 'block_timeout_s') }}"

# These contain secrets, and exist only in the controller's memory.
evnode_live: "{{ hostvars[evnode_sequencer_host].discovery_self.material | default({}) }}"
evnode_keys: "{{ hostvars[evnode_sequencer_host].secrets_read.files }}"
