---
argument_specs:
  main:
    short_description: Inventory settings
    description:
      - All settings of the collection, with their defaults.
      - The playbooks map them to role variables.
    options:
      evnode_service:
        description: Name of the running sequencer's systemd unit, without C(.service). Joiners get a unit with the same
          name.
        type: str
        default: ev-node
      evnode_overrides:
        description: Values that discovery gets wrong or cannot read. The keys are C(binary), C(home), C(user),
          C(group), C(passphrase_file), C(jwt_file), C(signer_path), C(db_path) and C(rpc_address).
        type: dict
        default: {}
      evnode_adopt_undo:
        description: With C(adopt), undo the move into a systemd unit and run the sequencer as it ran before.
        type: bool
        default: false
      evnode_edit_compose:
        description: Whether runs change and apply the Docker Compose projects around an adopted sequencer. If false,
          C(adopt) prints the changes, and a full node keeps its peers.
        type: bool
        default: true
      evnode_node_id:
        description: The member's Raft node ID, which must be unique. Defaults to the inventory name that it had when the cluster was created.
        type: str
      evnode_address:
        description: The private IP address at which the other members reach this member. Defaults to C(ansible_host).
          If that is a DNS name, the address is read from the host, provided that exactly one is suitable.
        type: str
      evnode_raft_port:
        description: TCP port for Raft. The next port is used too.
        type: int
        default: 5001
      evnode_close_raft_ports:
        description: Whether to block access to the Raft port from non-members, and from other accounts and containers
          on the members. Anyone who can reach that port can act as a member.
          V(false) removes the rules and leaves this to your own firewall.
        type: bool
        default: true
      evnode_accept_unverified_hosts:
        description: Whether a run sends secrets to a new host even if SSH does not check its host key. Whoever answers
          at that host's address then gets the signing key.
        type: bool
        default: false
      evnode_accept_forced_inclusion:
        description: Whether a chain with forced inclusion is migrated. A member that becomes the leader again can then
          stop block production for hours, and so can a rollback.
        type: bool
        default: false
      evnode_config_overrides:
        description: Keys of C(evnode.yaml) for the cluster, in dotted form. They replace the sequencer's values, and
          the Raft settings that the collection chooses. C(da.address), C(da.auth_token), C(da.signing_addresses),
          C(da.start_height), C(da.submit_options), C(log.*) and C(instrumentation.*) may differ between members.
        type: dict
        default: {}
      evnode_da_polling:
        description: Whether members and joiners poll their DA node over HTTP, because a WebSocket subscription freezes
          their DA-included height under traffic. It has no effect with forced inclusion, with a C(ws://) or C(wss://)
          address, or before ev-node 1.1.4. A member that does not poll yet starts at its next C(restart).
        type: bool
        default: true
      evnode_self_repair:
        description: Whether a member restarts its node if that is running out of memory, or its DA-included height is frozen.
          A leader first transfers leadership, and also if it cannot publish or does not answer clients.
          Members take turns, and act only while all are in sync.
          A reth that the collection manages also has an abandoned block removed. The setting has no
          effect with forced inclusion. C(migrate) applies it without a restart.
        type: bool
        default: true
      evnode_environment:
        description: Environment variables for the node, in addition to those of the sequencer's unit. They may differ
          between members.
        type: dict
        default: {}
      evnode_application_flags:
        description: Application flags for one member, used instead of the sequencer's. Set this per host if the
          sequencer's flags contain an address or a path that is wrong on that host.
        type: list
        elements: str
        default: []
      evnode_extra_peers:
        description: Multiaddresses of the chain's existing full nodes.
        type: list
        elements: str
        default: []
      evnode_seed:
        description: How joiners get the chain. V(follow) syncs it as a full node. V(copy) copies the block store first,
          which also works if no node serves the old blocks, and stops the source node for some seconds. V(auto) copies
          if syncing would take two minutes or more. If the single sequencer has pruned blocks, the default is V(copy).
        type: str
        choices:
          - follow
          - copy
          - auto
        default: follow
      evnode_seed_from:
        description: The member from which joiners copy the block store. It must already have the chain, and it stops
          briefly. Defaults to the sequencer.
        type: str
        default: ""
      evnode_follow_timeout:
        description: Timeout in seconds for a joiner to catch up. V(0) waits as long as it makes progress.
        type: int
        default: 0
      evnode_copy_bandwidth:
        description: Bandwidth limit for a copy, in bytes per second per joiner. V(0) means unlimited.
        type: int
        default: 0
      evnode_copy_timeout:
        description: Timeout in seconds for each of the two passes of a copy. The source stops serving the block store
          when all passes should have finished. A pass that receives no data for ten minutes always fails.
        type: int
        default: 86400
      evnode_copy_max_stop:
        description: Maximum seconds for which the source of a copy or a backup stays stopped, up to 86400. V(0) means 60, or
          180 with an execution client. A higher value applies only if block production continues without the source.
        type: int
        default: 0
      evnode_copy_accept_downtime:
        description: Seconds for which a copy may stop a source without which no block is produced, up to 86400. That is the
          single sequencer, or a member that the quorum needs, as in a rebuild with three members. V(0) keeps the default limit.
          C(backup) stops such a member only if this is set.
        type: int
        default: 0
      evnode_copy_port:
        description: TCP port on the source of a copy, open only during the copy. The execution client's data uses the next port.
        type: int
        default: 5100
      evnode_execution_service:
        description: Name of the execution client's systemd unit (reth or geth), the same on every member. It overrides
          the unit that each run finds. Set it only if the plan says that none was found, as with a start script.
        type: str
        default: ""
      evnode_intake_ports:
        description: TCP ports to close to clients before a planned stop of the leader, until all accepted transactions
          are in a block. By default, these are the ports on which the node's process listens for other
          hosts, except P2P, RPC and metrics, if the chain has no execution client.
        type: list
        elements: int
        default: []
      evnode_health_timeout:
        description: Timeout in seconds for the cluster's first block.
        type: int
        default: 60
      evnode_rollback_to:
        description: With C(rollback), the member that becomes the single sequencer, instead of the host in
          C(evnode_sequencer).
        type: str
        default: ""
      evnode_rollback_lost:
        description: With C(rollback), the permanently lost members. The run treats them as removed from the inventory.
        type: list
        elements: str
        default: []
      evnode_rollback_trust:
        description: Forces a rollback to this member, if the other members are unreachable, keep crashing or have a
          different history, or if no store has the last committed blocks. Blocks that its store lacks are lost, and
          their heights are signed again. It is refused if a reachable host knows of another signer.
        type: str
        default: ""
      evnode_uninstall:
        description: With C(remove) after a rollback, also remove the proxy and the services from the sequencer's host,
          and the collection's accounts from all hosts. No node is restarted.
        type: bool
        default: false
      evnode_wiped:
        description: A lost member that a new host replaces without downtime. Set this only after the old host and every
          copy of its disk have been wiped or destroyed. Without it, the run creates a new cluster that the old host
          cannot join, with two short downtimes.
        type: str
        default: ""
      evnode_approved_plan:
        description: Fingerprint of the approved plan, as shown by C(plan). C(migrate) and C(repair) refuse any change
          that it does not cover. If empty, no approval is required.
        type: str
        default: ""
      evnode_take_over:
        description: Whether to take over the run lock from a controller that is gone but still appears connected.
        type: bool
        default: false
      evnode_client_proxy:
        description: Whether every member runs a proxy that sends clients to the leader, and holds their requests while
          there is none. Clients keep their address and port. The run installs HAProxy for it. With V(false), your own
          load balancer has to send clients to the leader.
        type: bool
        default: true
      evnode_proxy_ports:
        description: TCP ports that the client proxy intercepts. By default, those on which the node's application, or
          the execution client's JSON-RPC, serves plain HTTP to other hosts. A port that listens on loopback only, behind
          a front end such as nginx, has to be named here, unless O(evnode_rpc_port) is in use or the execution client
          was adopted. If unset, an installed proxy keeps its ports.
        type: list
        elements: int
        default: []
      evnode_rpc_port:
        description: The TCP port at which every member's proxy serves HTTP and WebSockets, on all addresses. A migration
          run removes the C(admin) API from the execution clients first. V(0) closes it. If unset, it is 8080 on
          O(evnode_address) with the group C(evnode_load_balancers), and otherwise stays as it is.
        type: int
        default: 0
      evnode_load_balancer_port:
        description: The TCP port at which the hosts in the group C(evnode_load_balancers) serve HTTP and WebSockets.
        type: int
        default: 8545
      evnode_proxy_local_filters:
        description: With the proxy and peered execution clients, whether the member that a client calls serves its filters
          and WebSockets, so that they survive a leader change. A load balancer must then be sticky. If unset, an
          installed proxy keeps its value.
        type: bool
        default: true
      evnode_execution_peering:
        description: Whether the members' execution clients are devp2p peers, so that a transaction that is sent to any of
          them reaches the leader. A cluster that was created without peering gets it only if the inventory sets this.
        type: bool
        default: true
      evnode_watch_port:
        description: TCP port on which every member serves C(/leader) for load balancers, C(/metrics) for Prometheus and
          C(/in-sync) for the other members. V(0) selects 9310, or no port if both C(evnode_client_proxy) and
          C(evnode_self_repair) are off. If unset, a cluster keeps its installed port.
        type: int
        default: 0
      evnode_fail_on_degraded:
        description: Whether C(status) fails if the chain is degraded. It always fails if the chain is down.
        type: bool
        default: false
      evnode_status_file:
        description: With C(status), a file on the controller to which the health of the chain is written as JSON. A
          relative path starts at the working directory.
        type: str
        default: ""
      evnode_monitoring_dir:
        description: A directory on the controller, to which every run on a cluster writes C(evnode-scrape.yml) and
          C(evnode-alerts.yml) for Prometheus, with the members' addresses and the chain's block time.
        type: str
        default: ""
      evnode_drill_budget:
        description: Maximum downtime in seconds with which a failover drill passes.
        type: float
        default: 10
      evnode_program:
        description: With C(restart), C(restore), or C(resume) after a halt, the node binary, as a path on the controller or a URL.
        type: str
        default: ""
      evnode_program_sha256:
        description: SHA-256 checksum of O(evnode_program). Required for a URL.
        type: str
        default: ""
      evnode_execution_program:
        description: With C(restart), the new binary of the execution client, as a path on the controller or a URL.
        type: str
        default: ""
      evnode_execution_program_sha256:
        description: SHA-256 checksum of O(evnode_execution_program). Required for a URL.
        type: str
        default: ""
      evnode_execution_chain_file:
        description: With C(restart) or C(restore), the chain file of the execution clients, as a path on the controller.
          Use it to schedule a hard fork.
        type: str
        default: ""
      evnode_allow_unguarded:
        description: Whether a migration, C(restart) or C(resume) accepts a binary with which the guard does not work.
          The guard then does not prevent double-signing after a failover.
        type: bool
        default: false
      evnode_reboot:
        description: Whether C(restart) reboots the hosts, one at a time.
        type: bool
        default: false
      evnode_restart:
        description: Members that C(restart) restarts even if nothing has changed, or C(all). No other member is
          restarted. If empty, only members with a pending change are restarted.
        type: list
        elements: str
        default: []
      evnode_repair_da:
        description: With C(restart), repair the members whose DA-included height is frozen, and restart no others.
          C(evnode_restart) names members to repair even if they are not reported as frozen. With C(rollback), repair
          the sequencer host first even if it does not prune, and roll back only if that has worked.
        type: bool
        default: false
      evnode_maintenance:
        description: The member that C(maintenance) stops, or that C(resume) starts again.
        type: str
        default: ""
      evnode_halt:
        description: The chain's ID. It confirms that C(halt) stops the whole chain, or that C(resume) starts it again.
        type: str
        default: ""
      evnode_resume_accept_lag:
        description: With C(resume), start changed software although some block stores lack blocks. Set it only if that
          software executes the existing blocks as before, as with rules that begin at a later height.
        type: bool
        default: false
      evnode_resume_destroyed:
        description: With C(resume), confirms that the hosts of these unreachable members are wiped or destroyed.
        type: list
        elements: str
        default: []
      evnode_rebuild:
        description: With C(rebuild), the inventory name of the member whose data is moved aside and synced again.
        type: str
        default: ""
      evnode_new_passphrase_file:
        description: With C(rotate), a file on the controller with the signer's new passphrase. It may be encrypted with Ansible Vault.
        type: str
        default: ""
      evnode_new_jwt_secret_file:
        description: With C(rotate), a file on the controller with the new JWT secret.
        type: str
        default: ""
      evnode_leader:
        description: With C(lead), the inventory name of the member that should become the leader.
        type: str
        default: ""
      evnode_successor:
        description: With C(lead), an alternative to O(evnode_leader) that takes precedence over it. Use it in AWX
          workflows, in which earlier jobs set O(evnode_leader) to the current leader.
        type: str
        default: ""
      evnode_backup_dir:
        description: With C(backup), the directory on the follower in which each backup gets a new subdirectory. Only
          root may be able to write to it.
        type: str
        default: /var/backups/evnode
      evnode_backup_from:
        description: With C(backup), the follower to back up. The run is refused while that member is the leader. If
          empty, the run chooses a follower that is in sync, or during a halt the member with the highest block.
        type: str
        default: ""
      evnode_backup_secrets:
        description: Whether a backup includes the signing key and the other secrets. V(encrypted) encrypts them with
          the run's Vault password, V(false) leaves them out, and V(true) includes them unencrypted. Until it is set,
          C(backup) writes a backup without them, and then fails.
        type: raw
        default: ""
      evnode_restore_from:
        description: With C(restore), the directory of a backup, or the restored home of a member, on the host in
          C(evnode_sequencer).
        type: str
        default: ""
      evnode_restore_sha256:
        description: With C(restore), the checksum that C(backup) printed. A backup that was changed since is refused.
          Required for a backup. V(none) accepts one without that check, but installs none of its binaries and units.
        type: str
        default: ""
      evnode_restore_secrets:
        description: With C(restore), a directory on the controller with the secrets that the backup lacks, such as
          C(signer.json) and C(passphrase). Its files replace those in the backup.
        type: str
        default: ""
      evnode_restore_full_nodes:
        description: With C(restore), the RPC addresses (C(host:port)) of the chain's full nodes, as the restored host
          reaches them. The restore is refused if one of them is ahead or has another block.
        type: list
        elements: str
        default: []
      evnode_restore_height:
        description: With C(restore), confirms the height of the chain's last block, which the first run prints.
        type: int
        default: 0
      evnode_restore_old_hosts_destroyed:
        description: With C(restore), confirms that no member of the lost cluster can ever start again.
        type: bool
        default: false
      evnode_restore_accept_fork:
        description: With C(restore), produce blocks although the DA check failed (C(da)), no full node responded
          (C(full_nodes)), or the last block before a halt is missing (C(halt)). C(header_BLOCK_at_DAHEIGHT) ignores one
          DA header. Each can fork the chain.
        type: list
        elements: str
        default: []
      evnode_secure_logging:
        description: Whether to mask the results of tasks that handle secrets.
        type: bool
        default: true
