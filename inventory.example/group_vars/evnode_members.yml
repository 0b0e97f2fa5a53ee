---
# Everything else is read from the running sequencer. docs/reference/settings.md lists all settings.

# 1. Yours to set.
# The sequencer's systemd unit, without .service. If the sequencer runs in Docker, adopt creates a unit with this name.
evnode_service: ev-node
# EVM chains: uncomment this, with the unit of reth. adopt names it after the sequencer's unit, with "-client" added.
# Self-repair and the copy of reth's data need it.
# evnode_execution_service: ev-node-client
# A rebuild copies data from a member over this TCP port and the next. Open both between the members.
evnode_copy_port: 5100

# 2. Recommended for every chain.
# Install HAProxy, so that each member forwards requests to the leader.
evnode_client_proxy: true
# EVM chains: keep filters and WebSockets across a leader change. A load balancer must then be sticky.
evnode_proxy_local_filters: true
# Let a member restart its own node if that is short of memory, has a DA fault, or is stuck at an abandoned block.
evnode_self_repair: true

# 3. Uncomment what applies to you. The values are examples.
# reth listens on loopback only, as after adopt: the ports that the proxy serves to nginx.
# evnode_proxy_ports: [8547]
# The sequencer's DA address does not work from the other members.
# evnode_config_overrides: {da.address: "http://da.example.com:26658"}
# Write the Prometheus scrape job and alert rules to this directory on the controller.
# evnode_monitoring_dir: prometheus
# Copy the chain's data to the new members, instead of syncing it. That is faster, but stops the sequencer briefly.
# evnode_seed: copy
