---
# Every variable that an inventory may set. Times are in seconds unless their name says otherwise.

# --- The chain as it runs today ---------------------------------------------------------------------------------------
evnode_service: ev-node # the sequencer's systemd unit, without .service; joiners get a unit with the same name
evnode_overrides: {} # values that discovery gets wrong or cannot read: binary, home, user, group, passphrase_file, …
evnode_adopt_undo: false # with adopt: undo the move into a systemd unit

# --- The members ------------------------------------------------------------------------------------------------------
evnode_node_id: "{{ inventory_hostname }}" # the member's Raft node ID
evnode_address: "{{ ansible_host | default(inventory_hostname) }}" # the member's private IP address
evnode_raft_port: 5001 # the next port is used too
evnode_close_raft_ports: true # block non-members from the unauthenticated Raft port; false leaves that to your firewall
evnode_config_overrides: {} # evnode.yaml keys, dotted: {"node.block_time": "2s", "raft.trailing_logs": 40000}
evnode_environment: {} # environment variables for the node: {GOMEMLIMIT: 2GiB}
evnode_application_flags: [] # per host: application flags to use instead of the sequencer's
evnode_extra_peers: [] # multiaddrs of the chain's existing full nodes
evnode_da_polling: true # members poll their DA node, because a subscription freezes their DA-included height
evnode_self_repair: false # repair a frozen DA-included height, a leader that cannot publish, and a block that reth has abandoned
evnode_wiped: "" # a member to replace, after its old host has been wiped or destroyed

# --- Seeding ----------------------------------------------------------------------------------------------------------
evnode_seed: follow # initial sync: follow, copy (stops the sequencer for some seconds) or auto (the faster one)
evnode_seed_from: "" # copy from this member instead, so that the sequencer does not stop
evnode_follow_timeout: 0 # for a joiner to catch up; 0 waits as long as it makes progress
evnode_copy_bandwidth: 0 # bytes per second per joiner; 0 is unlimited
evnode_copy_timeout: 86400 # for each of the two passes of a copy
evnode_copy_max_stop: 0 # for the follower that stops for a copy or a backup; 0 is 60, or 180 with an execution client
evnode_copy_accept_downtime: 0 # confirms a longer stop of a source without which no block is produced
evnode_copy_port: 0 # TCP port on the source of a copy; 0 picks a free one
evnode_execution_service: "" # the execution client's unit; set it to copy its data, restart it after a change, and let self-repair unwind it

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
evnode_client_proxy: false # let clients reach the leader at the existing port of any member; installs HAProxy
evnode_proxy_ports: [] # the ports that the proxy intercepts; by default, those on which the chain serves HTTP clients
evnode_proxy_local_filters: false # EVM: the member that a client calls serves its filters and WebSockets
evnode_execution_peering: true # EVM: make the members' execution clients peers; an existing cluster has to set it

# --- Load balancers and monitoring ------------------------------------------------------------------------------------
evnode_watch_port: 0 # port for /leader (load balancer) and /metrics (Prometheus), such as 9310; 0 disables both
evnode_fail_on_degraded: false # with status: fail if the chain is degraded, and not only if it is down
evnode_status_file: "" # with status: write the health as JSON to this file on the controller
evnode_monitoring_dir: "" # write the Prometheus scrape job and alert rules for this chain to this directory
evnode_drill_budget: 10 # maximum downtime in a failover drill

# --- Restarting the members --------------------------------------------------------------------------------------------
evnode_program: "" # the new node binary: a file on the controller, or a URL
evnode_program_sha256: "" # required for a URL
evnode_execution_program: "" # the new binary of the execution client: a file on the controller, or a URL
evnode_execution_program_sha256: "" # required for a URL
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
evnode_backup_secrets: false # include the signing key and the other secrets
evnode_restore_from: "" # with restore: a backup, or a member's home, on the host in evnode_sequencer
evnode_restore_sha256: "" # the checksum that the backup run printed
evnode_restore_secrets: "" # a directory on the controller with signer.json, passphrase and the other secrets
evnode_restore_full_nodes: [] # RPC addresses (host:port) of the chain's full nodes
evnode_restore_height: 0 # confirms the chain's last block; the restore prints it
evnode_restore_old_hosts_destroyed: false # confirms that no old member can start again
evnode_restore_accept_fork: [] # da, full_nodes, halt: produce blocks without that check, which can fork the chain

# --- Debugging --------------------------------------------------------------------------------------------------------
evnode_secure_logging: true # false shows masked task results; use it only with test keys
