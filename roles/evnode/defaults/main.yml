---
# Every variable that an inventory may set. Times are in seconds unless their name says otherwise.

# --- The chain as it runs today ---------------------------------------------------------------------------------------
evnode_service: ev-node # the sequencer's systemd unit, without .service; joiners get a unit with the same name
evnode_overrides: {} # values that discovery gets wrong or cannot read: binary, home, user, group, passphrase_file, …
evnode_adopt_undo: false # with adopt: undo the move into a systemd unit
evnode_edit_compose: true # change and apply the Compose projects around an adopted sequencer; false only prints the changes

# --- The members ------------------------------------------------------------------------------------------------------
evnode_node_id: "{{ inventory_hostname }}" # the member's Raft node ID
evnode_address: "{{ ansible_host | default(inventory_hostname) }}" # the member's private IP address
evnode_raft_port: 5001 # the next port is used too
evnode_close_raft_ports: true # block non-members from the unauthenticated Raft port; false leaves that to your firewall
evnode_accept_unverified_hosts: false # send secrets to a new host even if SSH does not check its host key
evnode_accept_forced_inclusion: false # migrate a chain with forced inclusion, although a failover can then stop it for hours
evnode_config_overrides: {} # evnode.yaml keys, dotted: {"node.block_time": "2s", "raft.trailing_logs": 40000}
evnode_environment: {} # environment variables for the node: {GOMEMLIMIT: 2GiB}
evnode_application_flags: [] # per host: application flags to use instead of the sequencer's
evnode_extra_peers: [] # multiaddrs of the chain's existing full nodes
evnode_da_polling: true # members poll their DA node, because a subscription freezes their DA-included height
evnode_self_repair: true # repair a frozen DA-included height, a leader that cannot publish, and a block that reth has abandoned
evnode_wiped: "" # a member to replace, after its old host has been wiped or destroyed

# --- Seeding ----------------------------------------------------------------------------------------------------------
evnode_seed: follow # initial sync: follow, copy (stops the sequencer for some seconds) or auto (the faster one)
evnode_seed_from: "" # copy from this member instead, so that the sequencer does not stop
evnode_follow_timeout: 0 # for a joiner to catch up; 0 waits as long as it makes progress
evnode_copy_bandwidth: 0 # bytes per second per joiner; 0 is unlimited
evnode_copy_timeout: 86400 # for each of the two passes of a copy
evnode_copy_max_stop: 0 # for the follower that stops for a copy or a backup; 0 is 60, or 180 with an execution client
evnode_copy_accept_downtime: 0 # confirms a longer stop of a source without which no block is produced
evnode_copy_port: 5100 # TCP port on the source of a copy; the next port is used too
evnode_execution_service: "" # the execution client's unit, only if the plan says that none was found

# --- The cutover ------------------------------------------------------------------------------------------------------
evnode_intake_ports: [] # client ports to drain before a planned stop; by default, those of the node's own process
evnode_health_timeout: 60
evnode_rollback_to: "" # with rollback: the member that becomes the single sequencer, instead of the host in evnode_sequencer
evnode_rollback_lost: [] # with rollback: members that are permanently lost
evnode_rollback_trust: "" # force a rollback from this host's block store, which can lose blocks
evnode_uninstall: false # with remove: also remove the proxy, services and accounts from the sequencer's host
evnode_approved_plan: "" # fingerprint of the approved plan; any other plan is refused
evnode_take_over: false # take over the run lock from a controller that is gone but appears connected

# --- Clients ----------------------------------------------------------------------------------------------------------
evnode_client_proxy: true # let clients reach the leader at the existing port of any member; installs HAProxy
evnode_proxy_ports: [] # the ports that the proxy intercepts; by default, those on which the chain serves HTTP clients
evnode_rpc_port: 0 # the port at which every proxy serves other hosts; 0 is none; with load balancers and unset, 8080
evnode_proxy_local_filters: true # EVM: the member that a client calls serves its filters and WebSockets
evnode_execution_peering: true # EVM: make the members' execution clients peers; an existing cluster has to set it

# --- Load balancers and monitoring ------------------------------------------------------------------------------------
evnode_load_balancer_port: 8545 # the port of the hosts in evnode_load_balancers, for HTTP and WebSockets
evnode_watch_port: 0 # port for /leader and /metrics; 0 is 9310, or none without the proxy and self-repair
evnode_fail_on_degraded: false # with status: fail if the chain is degraded, and not only if it is down
evnode_status_file: "" # with status: write the health as JSON to this file on the controller
evnode_monitoring_dir: "" # write the Prometheus scrape job and alert rules for this chain to this directory
evnode_drill_budget: 10 # maximum downtime in a failover drill

# --- Restarting the members --------------------------------------------------------------------------------------------
evnode_program: "" # the new node binary: a file on the controller, or a URL
evnode_program_sha256: "" # required for a URL
evnode_execution_program: "" # the new binary of the execution client: a file on the controller, or a URL
evnode_execution_program_sha256: "" # required for a URL
evnode_execution_chain_file: "" # the chain file of the execution clients, such as one with a hard fork: a file on the controller
evnode_allow_unguarded: false # accept a binary even if the guard does not work with it
evnode_reboot: false # reboot the hosts, one at a time
evnode_restart: [] # members to restart even if nothing has changed, or all
evnode_repair_da: false # with restart or rollback: repair a frozen DA-included height
evnode_maintenance: "" # with maintenance and resume: the member to stop, or to start again
evnode_halt: "" # with halt and resume: the chain's ID, as the confirmation
evnode_resume_accept_lag: false # with resume: the new software executes the existing blocks as before
evnode_resume_destroyed: [] # with resume: confirms that these members, which missed the halt, cannot start again
evnode_rebuild: "" # with rebuild: the member whose data is moved aside and synced again
evnode_leader: "" # with lead: the new leader
evnode_successor: "" # replaces evnode_leader in AWX workflows, in which earlier jobs set that variable

# --- Rotating secrets -------------------------------------------------------------------------------------------------
evnode_new_passphrase_file: "" # with rotate: a file on the controller with the signer's new passphrase
evnode_new_jwt_secret_file: "" # with rotate: a file on the controller with the new JWT secret

# --- Backups ----------------------------------------------------------------------------------------------------------
evnode_backup_dir: /var/backups/evnode # on the follower; each backup is a new directory in it
evnode_backup_from: "" # the follower to back up; by default, any that is in sync
evnode_backup_secrets: "" # required for backups: encrypted (with the Vault password), false, or true (unencrypted)
evnode_restore_from: "" # with restore: a backup, or a member's home, on the host in evnode_sequencer
evnode_restore_sha256: "" # the checksum that the backup run printed
evnode_restore_secrets: "" # a directory on the controller with signer.json, passphrase and the other secrets
evnode_restore_full_nodes: [] # RPC addresses (host:port) of the chain's full nodes
evnode_restore_height: 0 # confirms the chain's last block; the restore prints it
evnode_restore_old_hosts_destroyed: false # confirms that no old member can start again
evnode_restore_accept_fork: [] # da, full_nodes, halt: produce blocks without that check, which can fork the chain

# --- Debugging --------------------------------------------------------------------------------------------------------
evnode_secure_logging: true # false shows masked task results; use it only with test keys
