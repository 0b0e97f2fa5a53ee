---
# Everything else is read from the running sequencer. docs/reference/settings.md lists all settings.

# The sequencer's systemd unit, without .service. If the sequencer runs in Docker, adopt creates a unit with this name.
evnode_service: ev-node

# Uncomment what applies to you. The values are examples.
# Serve the RPC on all addresses of every member. The hosts in evnode_load_balancers do not need this.
# evnode_rpc_port: 8080
# The sequencer's DA address does not work from the other members.
# evnode_config_overrides: {da.address: "http://da.example.com:26658"}
# Write the Prometheus scrape job and alert rules to this directory on the controller.
# evnode_monitoring_dir: prometheus
# Copy the chain's data to the new members, instead of syncing it. That is faster, but stops the sequencer briefly.
# evnode_seed: copy
# Backups need this choice: include the signing key, encrypted with the Vault password, or leave it out with false.
# evnode_backup_secrets: encrypted
