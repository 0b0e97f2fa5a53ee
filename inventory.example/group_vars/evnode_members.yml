---
# The most common settings; those in comments have their defaults. Usually only evnode_service needs a change: the rest is
# read from the running sequencer. docs/reference/settings.md lists all settings.
evnode_service: ev-node # the sequencer's systemd unit, without .service; joiners get a unit with the same name
evnode_client_proxy: true # let clients reach the leader at the existing port of any member; installs HAProxy
evnode_proxy_local_filters: true # EVM: filters and WebSockets survive a leader change; a load balancer must be sticky
evnode_self_repair: true # restart a node that runs out of memory, and repair DA faults and a block that reth has abandoned
# evnode_monitoring_dir: "" # write the Prometheus scrape job and alert rules for this chain to this directory
# evnode_address: "{{ ansible_host | default(inventory_hostname) }}" # the member's private IP address
# evnode_extra_peers: [] # multiaddrs of the chain's existing full nodes
# evnode_config_overrides: {} # evnode.yaml keys, dotted: {"node.block_time": "2s", "raft.trailing_logs": 40000}
# evnode_seed: follow # initial sync: follow, copy (stops the sequencer for some seconds) or auto (the faster one)
#   A pruned sequencer needs copy, which is then the default.
# evnode_execution_service: "" # the execution client's unit; set it to copy its data, restart it after a change, and let self-repair unwind it
