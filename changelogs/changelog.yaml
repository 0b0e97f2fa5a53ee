ancestor: null
releases:
  1.0.0:
    changes:
      major_changes:
      - A run without tags migrates the chain. On a cluster, it starts stopped members,
        and adds, removes or replaces members to match the inventory.
      - An AWX workflow separates plan, approval and migration.
      - EVM chains are supported, with one execution client per member.
      - Each member serves a leader health check for load balancers, and Prometheus
        metrics. Alerts, a dashboard and an HAProxy configuration are included.
      - New members sync the chain from the sequencer, or copy the block store of
        the sequencer or another member.
      - The ``adopt`` tag moves a sequencer from a Docker container or a terminal
        into a systemd unit, and can undo the move.
      - The ``preflight`` tag detects problems that would make a migration fail, and
        reports a remedy for each. The ``plan`` tag shows the expected downtime and
        a fingerprint for approval.
      - The ``prepare`` tag installs and syncs new members ahead of the migration.
      - The ``restart`` tag performs a rolling upgrade, configuration change or reboot.
        The ``lead`` tag transfers leadership, and ``drill`` tests failover.
      - The ``rollback`` tag returns to the single sequencer and keeps every block.
      - The output shows one line per stage, and runs write an HTML and a JSON report.
      minor_changes:
      - Deprecated settings, tags, playbooks and module options are still accepted,
        with a warning that names the replacement. Removed modules name their replacement
        too.
      release_summary: Migrates a running ev-node sequencer to a Raft cluster of three
        or more members, and rolls it back, with a few seconds of downtime and no
        lost blocks.
    fragments:
    - 1.0.0.yml
    modules:
    - description: Move a sequencer from a container or a terminal into a systemd
        unit, or undo the move
      name: adopt
      namespace: ''
    - description: Evaluate the results of all members on the controller
      name: decide
      namespace: ''
    - description: Wait for a node to catch up, and print its progress
      name: follow_progress
      namespace: ''
    - description: Perform a cutover or a rollback
      name: handover
      namespace: ''
    - description: Gather the host facts that a migration depends on
      name: host_info
      namespace: ''
    - description: Set up, start or remove a cluster member
      name: member
      namespace: ''
    - description: Install the sequencer's execution client on a new member
      name: member_client
      namespace: ''
    - description: Write a member's command line and evnode.yaml for each mode
      name: member_config
      namespace: ''
    - description: Query a node's height, hash, role and peers
      name: node_status_info
      namespace: ''
    - description: Derive a node's peer id from its key file
      name: peer_id_info
      namespace: ''
    - description: Measure the RTT from a host to its peers, and check their ports
      name: rtt_info
      namespace: ''
    - description: Lock a member against concurrent runs
      name: run_lock
      namespace: ''
    - description: Read, write or remove small secret files
      name: secret_files
      namespace: ''
    - description: Return the configuration and state of an ev\-node sequencer
      name: sequencer_info
      namespace: ''
    - description: Copy the block store to new members
      name: store_copy
      namespace: ''
    plugins:
      callback:
      - description: Write a report of each run as an HTML page and as JSON
        name: report
        namespace: null
      - description: Print a line for each stage of a run, with its duration and findings
        name: stages
        namespace: null
    release_date: '2026-12-17'
  1.1.0:
    changes:
      breaking_changes:
      - A backup job that saves only ``config`` and ``data`` succeeds but contains
        no blocks, because ``data`` is a symbolic link on every member. Add ``data.store``
        to the job, or use the ``backup`` playbook.
      - A rollback is refused if it would sign committed heights again, or if a member
        keeps crashing. ``evnode_rollback_trust`` overrides this.
      - A rollback keeps ``evnode_config_overrides``, such as a rotated DA token,
        instead of restoring the values from before the migration.
      - Approve a pending migration or ``adopt`` plan again, because its fingerprint
        has changed.
      - If you set ``evnode_watch_port``, open it between the members.
      - Invalid overrides, changes of the DA namespaces or of ports that the collection
        uses, and unknown settings after ``-e`` are refused.
      - Messages and task names have changed, so update scripts that match them. Check
        IDs, tags, JSON keys, alerts and metrics keep their names.
      - Runs fail if the chain is down at their end, or if two nodes produce blocks.
        A degraded chain still gives exit code 0.
      - The block store of a pruned sequencer is copied by default, which stops it
        once more.
      - The guard stops the chain rather than let a member with missing blocks lead.
      bugfixes:
      - A failed run releases its run lock, and never that of another run.
      - A member could sign existing heights again if it was elected while it lacked
        blocks, or, on hosts with a split ``/usr``, if it was the cluster's first
        leader and restarted.
      - A member that lacks Raft log entries or keeps crashing no longer counts as
        in sync.
      - A restore tests the passphrase before it changes anything, and accepts read-only
        files and extra files outside the chain data.
      - A rollback with an unreachable member no longer fails for lack of its peer
        ID, or because a host in the inventory is blank.
      - A rolling restart and the checkpoint of a copy no longer lose accepted transactions.
      - A sequencer without ``--home`` can be migrated under any binary name, and
        one that runs as root can be copied.
      - Alerts no longer fire on a healthy chain with fast blocks, and ``EvnodeDaBacklog``
        counts only unsubmitted blocks. Load the rules again.
      - An archive of a member's home contains its configuration, as ``config/evnode.yaml.backup``.
      - An upgrade of the collection restarts the services one member at a time, and
        leaves masked services alone.
      - Cutover and rollback no longer abort with "changed on disk" with systemd 255
        or later, as on Debian 13.
      - On a file system that ignores flushes, or after a failed flush, a backup or
        a copy could miss the node's last writes. Such a backup cannot be restored.
      - Removing an override restores the original value, whichever host is in ``evnode_sequencer``.
      - The ``sync`` stage fails for a joiner that has another history or gets blocks
        only from the DA layer, instead of letting the cutover abort.
      - The example for HAProxy sent requests to followers after each reload. Update
        your copy of it.
      - The playbooks ``plan`` and ``preflight`` no longer change the Raft firewall.
      - The playbooks ``restart``, ``lead`` and ``drill`` refuse an inventory that
        differs from the Raft membership. ``restart`` could take such a cluster below
        its quorum.
      - adopt - Secrets in a tmpfs, changing ports, a client's log files and IPC socket,
        and the options of a Compose project are handled.
      known_issues:
      - ev-node can freeze a member's DA-included height at a restart or a failover.
        ``status`` reports it and prints the repair. ``docs/start/limits.md`` has
        the other limits.
      major_changes:
      - A configuration change is validated by the binary, tested on one member, and
        reverted if a member does not come back.
      - A guard service on each member keeps a new leader from signing a height again,
        and flushes the block store after every block.
      - An old unit or configuration that reappears on a member cannot produce blocks.
        A host restored from an old snapshot is reported.
      - New playbooks are ``backup``, ``restore``, ``maintenance``, ``resume``, ``rebuild``
        and ``rotate``.
      - Preflight, ``status``, metrics and alerts cover the DA layer, including each
        member's Celestia token and funds.
      - The ``adopt`` playbook moves the execution client out of its container together
        with the node, and supports Podman.
      - The chain is ``healthy``, ``degraded`` or ``down``. ``status``, the end of
        every run, the report and the AWX artifacts show the state, its reasons and
        the remaining fault tolerance.
      - With ``evnode_client_proxy``, clients reach the leader at the existing port
        of any member, and their requests wait during a leader change.
      minor_changes:
      - A migration makes the execution clients of an EVM chain peers of each other,
        so that pending transactions survive a failover. On an existing cluster, set
        ``evnode_execution_peering`` to true and run ``restart``.
      - A rolling upgrade is reverted if the guard cannot read the new binary's Raft
        log. ``evnode_allow_unguarded`` overrides this.
      - A run that finds nothing to change is faster, and takes no run lock.
      - Failover starts as soon as the leader's process or host is gone. A node that
        hangs during shutdown is killed, and one that keeps crashing is restarted
        with a delay of up to 30 s.
      - Large execution data can be backed up and copied without reflinks. ``evnode_copy_max_stop``
        allows a longer stop of a follower, and ``evnode_copy_accept_downtime`` confirms
        one that halts the chain. Time and disk space are checked first.
      - More setups work. These are several chains on the same hosts, SELinux in permissive
        mode, a node that listens only on its private address, an HTTP proxy for the
        DA node, pruned execution clients, clients without the ``web3`` API, and a
        genesis of up to 32 MiB.
      - Preflight finds more problems, such as missing tools, a filtered copy port,
        an untested ev-node version, a block time below 0.5 s, and secrets that exist
        only at run time.
      - The ``plan`` playbook includes preflight, and covers membership changes, configuration
        changes and manual edits. With ``--check``, ``restart`` and ``rollback`` list
        their steps and the expected downtime.
      - The ``status`` playbook shows versions, pending restarts, leader changes,
        a failed node's last error, and missing protections.
      - The playbooks ``restart`` and ``lead`` work with members down if a quorum
        remains. ``migrate`` starts stopped members while a host is down.
      - The public modules are ``follow_progress``, ``handover``, ``node_status_info``,
        ``peer_id_info``, ``rtt_info``, ``run_lock``, ``secret_files`` and ``sequencer_info``.
        Their options keep working. All other modules and the lookup ``run_value``
        are internal, and can change in any version.
      - The setting ``evnode_environment`` sets environment variables. DA, log and
        instrumentation settings may differ between members.
      - The setting ``evnode_restart`` restarts members even if nothing has changed.
      - With ``evnode_monitoring_dir``, runs write a Prometheus scrape job and alert
        rules that fit the chain. Every alert has a runbook.
      - With ``evnode_repair_da``, ``restart`` and ``rollback`` repair a frozen DA-included
        height.
      - With ``evnode_status_file``, ``status`` writes the health as JSON. With ``evnode_fail_on_degraded``,
        it fails on a degraded chain.
      - run_lock - Add the option ``urgent``, and ``state=absent``, which releases
        the lock.
      - secret_files - Add ``root_paths``, which limits the files that are read or
        changed as root.
      release_summary: "Clients can keep their address and their transactions through
        a migration, a restart or a rollback. The cluster survives a power loss\nof
        all members and a wrong setting, and can be backed up and restored. The changes
        below are those since the first release that was named 1.0.0.\n\nTo upgrade
        from 1.0.0 or older, add these steps to those in ``docs/operate/upgrade-collection.md``:\n\n1.
        If you have set ``evnode_watch_port``, open that port between the members.\n2.
        Update your copy of ``monitoring/haproxy.cfg``. The old example sends requests
        to followers after each reload.\n3. To restore a backup without a checksum,
        set ``evnode_restore_sha256: none``.\n\nThe guard now stops the chain rather
        than let it fork, and ``EvnodeSecondBlock`` pages. The Raft firewall also
        blocks other local accounts, including monitoring agents.\nA rollback is refused
        while a member keeps crashing, or while committed blocks are in no block store.
        Execution client peering stays off until you enable it.\n\nSeveral releases
        were named 1.0.0. If ``status`` shows no version for the members' services,
        or ``unknown``, also do this:\n\n1. **Upgrade while the host that you migrated
        from still exists.** The run reads the sequencer's original configuration
        there. Without that host, it\n   records a member's configuration, and deleting
        an override then does not restore the original value.\n2. Approve a pending
        migration or ``adopt`` plan again.\n3. For an adopted Podman container, run
        ``podman update --restart=no NAME``. If you do not need the undo, you can
        remove the container instead.\n4. Restrict the port forwards of an adopted
        sequencer (``docs/design/security.md#limits``). Until then, they admit all
        Docker networks.\n\nCompared with those releases, playbooks fail if the chain
        is down at their end, preflight fails if a member could not publish, and invalid
        keys in\n``evnode_config_overrides`` are refused on a running cluster too.
        ``restart``, ``lead`` and ``drill`` refuse an inventory that differs from
        the Raft membership,\nand ``restart`` starts stopped members. A rollback keeps
        ``evnode_config_overrides``. A pruned sequencer is copied by default, which
        stops it once more."
      removed_features:
      - The internal module ``combined`` is removed. Every module now runs under its
        own name.
      security_fixes:
      - A backup without secrets leaves out secret files with custom names in a data
        directory, and masks the paths of URLs.
      - A changed backup can no longer make ``restore`` write outside the node home,
        replace the node's binary or load code into it. ``backup`` prints a checksum,
        which ``restore`` verifies if it is given in ``evnode_restore_sha256``. Always
        set it with a KMS signer. Without it, you have to confirm variables that load
        code, a privileged group, and a binary with the name of an installed command.
      - A container can no longer add flags, variables or host paths to the unit that
        ``adopt`` writes, or get a file that it could not read. The port forwards
        admit only the networks of the adopted containers. A process in a chroot is
        refused.
      - Crafted JSON, Raft logs, binaries and container images can no longer exhaust
        memory, time or disk space.
      - The Raft port accepts connections only from members, and there only from root
        and the accounts of the node and its services. ``evnode_close_raft_ports=false``
        disables this. The watch service gets a system account for it.
      - The checksum of the sequencer's binary is verified before it is installed
        on a new member.
      - The node's service account can no longer make root run its binary, load its
        unit settings, or read or write files of its choice.
      - Values from Ansible Vault stay out of command lines and ``--diff``. A running
        node keeps its command line until its next restart.
    fragments:
    - 1.1.0.yml
    - modules.yml
    modules:
    - description: Write a consistent backup on a follower
      name: backup
      namespace: ''
    - description: Export a binary of the sequencer, and install it on a new member
      name: binary_export
      namespace: ''
    - description: Set up the client proxy and the peers of the execution client on
        a member
      name: client_path
      namespace: ''
    - description: Test whether a member could publish to the DA layer
      name: da_info
      namespace: ''
    - description: Keep a member's node stopped, or allow it to start again
      name: maintenance
      namespace: ''
    - description: Gather the facts that determine whether a stopped member may start
        while another host is down
      name: outage_info
      namespace: ''
    - description: Turn a blank host into the single sequencer, from a backup
      name: restore
      namespace: ''
    - description: Rotate or compare the signer's passphrase and the JWT secret of
        a member
      name: secret_rotation
      namespace: ''
    plugins:
      lookup:
      - description: Compute a value from the results of all members
        name: run_value
        namespace: null
    release_date: '2026-12-27'
  1.2.0:
    changes:
      bugfixes:
      - A backup to a network share failed with ``Permission denied``. Members can
        now share one directory, and a share that does not keep owners and modes is
        refused.
      - A copy, a rebuild or a backup failed if a running database replaced its files,
        as reth does with every block, or truncated a sparse file.
      - A leader whose RPC is slow keeps its clients for up to 30 s, while Raft shows
        that it still leads.
      - A member that had been sent a Raft snapshot could pass the guard and sign
        existing heights again. The guard, the rollback, outage recovery and ``status``
        now read snapshots too. Run ``migrate`` to update the guard.
      - A member with a small ``pruning_keep_recent`` could fail at every start. Preflight
        and configuration changes now refuse such a value, and ``status`` reports
        it in an existing cluster (``pruning-too-short``). ev-node's default is not
        affected.
      - A member's node now restarts after a SIGTERM from outside systemd. Run ``migrate``
        to update the units of an existing cluster, which restarts no node.
      - A reload or restart of ``nftables.service`` no longer lets clients reach a
        follower.
      - A request that was on its way to the leader when that host failed could wait
        ten minutes for its error. It now gets one after 28 s at most.
      - A restore from a FUSE mount that reports no allocated blocks would have written
        files of zeros.
      - A rollback or a membership change no longer aborts if only some members have
        the cluster's last block, which was common with 100 ms blocks.
      - A rollback warned of a frozen DA-included height that was catching up, and
        advised a setting when it was too late for it.
      - A run that starts members while a host is unreachable now reports first that
        block production has resumed, and skips the preflight that had to fail. Its
        exit code is still 2. Remedies say if their command needs the missing host.
      - After a rollback, the generated scrape job lists only the sequencer.
      - After an outage, the watch service tolerated a stalled leader for longer than
        that outage.
      - After it has restarted a member that was away for long, a run waits up to
        ten minutes while that member catches up. It used to fail with ``follower-lags``.
      - For a disk that it refuses (``slow-disk``), preflight no longer adds latency
        warnings about the other members.
      - For a node in a crash loop, ``status`` no longer adds ``da-unread`` or ``restart-pending``
        with remedies that do not help.
      - HAProxy is installed although dpkg is locked for some minutes or an apt source
        is broken. Otherwise the run prints why.
      - In rare cases, preflight reported an open Raft port as blocked, with the reason
        ``cannot be resolved``.
      - Messages and manual said that a frozen DA-included height stops the EVM ``finalized``
        tag. It does not, and that tag does not show DA finality.
      - Messages, plans and reports print whole commands on one line, however the
        run was started. They also repeat its SSH user, key and password options.
      - On a pruned chain, ``status`` advised a ``rebuild`` that could get no blocks
        from the other members. It now adds ``evnode_seed=copy``, and ``rebuild``
        asks for that before it moves any data.
      - Once the members had pruned the blocks of the cutover, ``verify`` failed,
        and with it every run that includes this stage.
      - Preflight warns if reth runs with ``--engine.allow-unwind-canonical-header``,
        which makes it discard committed blocks.
      - Preflight with ``--check`` no longer stops the port listener of another preflight
        run on the same host.
      - Programs and containers on a member, such as nginx, and ports that a NAT rule
        redirects now reach the leader through the client proxy. Their transactions
        were accepted by a follower and never included, or their connections were
        reset.
      - Several chains can share one Prometheus. The generated scrape job is now named
        ``evnode-<chain ID>``. Its targets keep the label ``job="evnode"``, and get
        ``evnode_chain``. Existing scrape jobs keep working.
      - The alert ``EvnodeMemberDown`` also fires for a target that Prometheus has
        never reached.
      - The check ``automatic-upgrades`` named ``unattended-upgrades.service``, which
        starts no upgrade. It now names apt's timer.
      - The copy of a block store or a container image counted as complete even if
        it could not be flushed to disk, and the flush could hang on an unrelated
        mount. It now flushes only the file systems of the copy, with a timeout. From
        Linux 5.8, a write error fails the copy.
      - The guard kills a node that hangs with its RPC port open and its Raft port
        silent.
      - The guard let a new leader produce blocks unchecked if neither its RPC port
        nor its Raft port responded in time.
      - The guard no longer kills a leader that has every block because of one slow
        response.
      - The handover's limits no longer shrink with block times below 1 s. A joiner
        may be 3 s behind when the cutover begins, and must still have exactly the
        last block before the commit.
      - The playbook ``resume`` could wait on the wrong port of a starting member,
        and then report that it had not rejoined the cluster.
      - The procedure for overruling the guard quoted the log line that forbids it.
      - The report of a playbook such as ``rollback`` no longer shows ``migrate``
        as the command of its run.
      - When a membership change removed the leader, the client proxy could send it
        held transactions after it had lost its quorum. They were accepted and never
        included.
      - '``evnode_repair_da`` could start reading too late, or before a header that
        was published twice, and then did not help.'
      - '``status`` advised ``migrate`` for a member whose rebuild had failed, and
        ``rebuild`` without ``evnode_seed=copy`` on an EVM chain.'
      known_issues:
      - EVM chains are tested with geth and reth 2.5.0, but not with ev-reth itself.
        ``docs/start/limits.md`` has the other limits.
      major_changes:
      - Members and joiners poll their DA node, and resume reading at a recorded position,
        so that their DA-included height no longer freezes under traffic. An existing
        cluster gets both with ``restart``. ``evnode_da_polling`` turns polling off.
      - The new playbook ``halt`` stops the whole chain, for a hard fork, a breaking
        release or an exploit. ``resume`` with ``evnode_halt`` compares the members'
        binaries, optionally installs a new one, and starts the chain again.
      - With ``evnode_self_repair``, a member whose DA-included height is frozen restarts
        its node, and a leader that is frozen or cannot publish transfers leadership.
        It is off by default, and on in the example inventory.
      minor_changes:
      - A duty of a service continues after an unexpected error. ``status`` reports
        it as ``service-duties``, and so do the metric ``evnode_ha_service_failed_duties``
        and the alert ``EvnodeServiceError``.
      - A frozen DA-included height is a notice instead of ``degraded``, unless the
        member prunes blocks.
      - A member counts as in sync if it is at most five blocks behind, or 5 s of
        blocks if that is more. It still needs the whole Raft log.
      - A migration ends with a numbered list of what is left to do on this chain.
        The report has it too, in JSON as ``next_steps``.
      - A new cluster with a block time below 1 s gets a larger ``raft.trailing_logs``.
        Existing clusters keep their value.
      - A planned leadership transfer waits up to 8 s, until the new leader has had
        time to read the last DA submission.
      - In the generated alert rules, ``EvnodeDaIncludedFrozen`` has the severity
        ``info`` if no member prunes.
      - Maintenance no longer pages. See the metric ``evnode_ha_maintenance`` and
        the alert ``EvnodeLongMaintenance``. Run ``migrate`` to update the watch service.
      - Members with needrestart get an exclusion for the node, the collection's units
        and the execution client. Run ``migrate`` to add it to an existing cluster.
      - Preflight refuses a Python without ``os.memfd_create`` (``python-incomplete``),
        which used to fail in the stage ``sync``.
      - The DA monitor runs on every member, also without ``evnode_watch_port``.
      - The alert ``EvnodeProxyNotServing`` pages if a member's client proxy cannot
        deliver requests while the chain produces blocks.
      - The client proxy answers ``/evnode-proxy-health`` for load balancers. ``status``
        and ``drill`` connect to the intercepted ports as a client does, and report
        a firewall's limit on connections per source.
      - The client proxy can intercept a port that listens on loopback only, if ``evnode_proxy_ports``
        names it. Open the proxy's own port (9311) between the members for that. Until
        such a port is named, ``status`` is ``degraded``.
      - The client proxy has a socket unit and an account of its own, and needs no
        capability. Clients wait while it restarts. To refuse clients, stop ``evnode-proxy-<unit>.socket``.
        Run ``migrate --tags clients`` to upgrade an existing proxy.
      - The client proxy holds a request for 28 s instead of 60 s, so that it answers
        before clients give up. It accepts headers of up to 63 kB, keeps idle connections
        for 620 s, and limits its connections and memory.
      - The guard uses less CPU time per block.
      - The last line of a run lists why the chain is not healthy. With another stdout
        callback, it is also an Ansible warning.
      - The preflight check ``slow-replication`` warns if RTT and disks cannot sustain
        the block time, and prints the rate to expect.
      - The summary of a rollback includes the downtime of the leadership transfers
        before it.
      - 'With systemd 253 or later, members no longer log the harmless line ``Rollback
        failed: tx closed``.'
      - '``status`` recognizes a former leader whose reth has a block that the cluster
        has replaced. ``restart``, ``lead``, ``drill`` and self-repair remove that
        block with ``reth stage unwind``, so the member needs no rebuild.'
      release_summary: "This release is for chains with 100 to 500 ms blocks, steady
        traffic, pruning, nginx or reth.\n\n**Upgrade soon:** with 1.1.0, a member
        can fork the chain after a Raft snapshot, and transactions from a program
        on a member can be lost.\n\nTo upgrade from 1.1.0 or older, add these steps
        to those in ``docs/operate/upgrade-collection.md``:\n\n1. With the client
        proxy, move any ``IPAddressDeny=`` filter on a client port from the unit to
        the firewall before ``repair``. The proxy bypasses\n   such a filter, so the
        run refuses the port.\n2. After ``repair``, name each client port on loopback
        in ``evnode_proxy_ports``. Until then, ``status`` is ``degraded``.\n3. Change
        a load balancer's TCP check to ``GET /evnode-proxy-health``.\n4. Run ``restart``.\n\n``repair``
        restarts each proxy, which delays new connections by up to 3 s and closes
        WebSockets. Programs on a member then reach the leader instead of\nthe local
        node, and their open connections are reset once. To make a member refuse its
        clients, stop ``evnode-proxy-<unit>.socket`` instead of the service."
      security_fixes:
      - Quoted log lines could contain a key from the DA address, or a value from
        the unit's ``EnvironmentFile=``. Every message now masks the unit's variables
        and secret flags, and shows only the host of a URL.
      - The client proxy no longer intercepts the address of another program on the
        same port, such as a gateway with a password, or a port whose unit has ``IPAddressDeny=``.
        ``status`` reports a port that has moved to other addresses.
      - The client proxy no longer serves its statistics at ``127.0.0.1:9311``, and
        appends the address of an outside client to that client's own ``X-Forwarded-For``.
    fragments:
    - 1.2.0.yml
    modules:
    - description: Take one step of a halt of the whole chain, or of its end
      name: halt
      namespace: ''
    - description: Open or close the TCP ports that preflight tests
      name: probe_ports
      namespace: ''
    release_date: '2026-12-31'
  1.3.0:
    changes:
      bugfixes:
      - A ``da.address`` with ``?token=`` and no ``da.auth_token`` works again, without
        DA polling. If a DA node rejects the user name that selects polling, the remedy
        names ``evnode_da_polling``.
      - A ``reth stage unwind`` that fails halfway is reported with its last output,
        instead of being recorded as a success. The values of the client's environment
        variables are masked in that output.
      - A binary that was moved aside, or whose symbolic link was switched, counts
        as replaced. Self-repair used to start the new one.
      - A leader that differs only in the Raft timeouts and peers that the collection
        sets, as after every migration, is no longer reported as ``restart-pending``.
      - A member that is being rebuilt is halted, compared and upgraded with the others.
      - A migration no longer restarts the leader's watch service, which held clients
        a second time.
      - A missing or renamed Raft log no longer counts as a log without blocks in
        a rollback, a halt, ``status`` and the guard. A log with other buckets, and
        a snapshot with an unknown name, are reported as unreadable too.
      - A restore no longer takes headers in an unknown format, such as compressed
        ones, for the absence of later blocks. It refuses if it cannot read the node's
        newest included header, and prints the number of other unreadable blobs.
      - A rollback refuses unequal binaries before it transfers leadership. It also
        refuses a target with an orphaned block, unless it is forced, block production
        has stopped, or all members have one.
      - A second failed upgrade no longer deletes the last good binary.
      - After a long halt, self-repair and ``status`` give a follower time to read
        the DA heights that have passed.
      - After a release has failed to start, ``resume`` returns to the previous binary
        although a halted member is unreachable.
      - Alerts notice faults that come and go. A member in a crash loop raises ``EvnodeMemberDown``,
        and counts as failed for ``EvnodeNoMargin`` and ``EvnodeNoQuorum``. Most tickets
        fire a minute later than before, and most alerts resolve a minute later. Pages
        are not delayed. Reload Prometheus after the next run has written the rules.
      - An RPC response in an unknown format is an error, instead of reading as a
        follower, an empty block or a missing key.
      - An abandoned block is also removed if the client's unit refers to its own
        name, as with ``%i``, or passes ``--storage.v2`` without a value.
      - An upgrade no longer deletes the operator's own files whose names begin with
        ``<binary>.before``.
      - An upgrade noticed a new format of Raft entries only at the last member, and
        then refused the previous binary.
      - Corrected result - an unset ``evnode_client_proxy``, ``evnode_proxy_ports``,
        ``evnode_self_repair`` or ``evnode_watch_port`` keeps its installed value,
        and a warning names the value that removes it. A run without its ``group_vars``
        used to remove the proxy, so that followers lost transactions.
      - Corrected result - the health is ``degraded``, with the reason ``not-installed``,
        if the inventory asks for the client proxy, self-repair or a watch port that
        is absent, and that ``migrate`` could install.
      - DA polling follows the binary that a member will run. An upgrade from ev-node
        1.1.1 left it off, which froze the DA-included heights, and a downgrade left
        it on.
      - DA polling is not turned on if a proxy in front of the DA node refuses large
        requests, as nginx does by default, because a backlog over the limit was never
        published. ``preflight`` and ``restart`` test this, and warn with ``da-request-size``.
        A member that already polls keeps polling, so run ``preflight`` on a cluster
        that 1.2.0 has migrated or restarted. ``restart`` turns polling on only if
        the test passes.
      - If an ev-node release changes the header hash, ``verify`` reports ``history-unread``.
        Before, the check for orphaned blocks stopped silently, or reported false
        forks.
      - Metrics keep the label ``chain_id`` while the node is down.
      - On a busy host, self-repair is less likely to transfer leadership in the middle
        of a block, which left an abandoned block in the former leader's execution
        client.
      - One member with a read-only disk no longer keeps ``halt`` from stopping the
        chain. It is stopped too, and counts as having missed the halt.
      - Runs and self-repair no longer transfer leadership to a member that would
        have no quorum. ``lead`` and self-repair also refuse one that cannot serve
        clients.
      - Self-repair stops restarting a member whose DA-included height freezes again
        after each restart.
      - The HTML report no longer shows how many blocks a member is behind. It compared
        heights from different moments.
      - The ``resume`` playbook keeps the previous binary until the guards have read
        the new leader's Raft entries.
      - The guard is started before the cutover. A run that ended before ``finalize``
        left a cluster that could sign a height twice, and that did not replace a
        stalled leader.
      - The manual states that replacing one of three pruning members interrupts block
        production.
      - The setting ``evnode_program_sha256`` is also checked for a file on the controller.
      - The steps for upgrading the collection and for starting stopped members warn
        that ``migrate`` starts a migration on a chain that was rolled back.
      - While no block is produced, the guard kills a former leader that hangs in
        its shutdown after 3 s instead of 45 s.
      - With self-repair, a frozen DA-included height asks for the operator only after
        ten minutes.
      - '``/leader`` returns 200 only after a new leader''s first block. A leader
        that stalled after its election accepted the held requests, and lost them.'
      known_issues:
      - With DA polling, each ``da.address`` must lead to one DA node. Behind a load
        balancer, followers stop reading the DA layer.
      - With geth on a busy host, ev-node can stall for 10 s or exit with ``failed
        to get block at height``, also as a single sequencer.
      minor_changes:
      - A rollback prints its target and its expected downtime before it stops anything.
      - After a rollback, ``remove`` with ``evnode_uninstall=true`` also removes the
        proxy, the services and the collection's accounts from the sequencer's host.
      - Corrected result - ``rebuild`` refuses a member whose binary no member in
        sync has.
      - Corrected result - with a changed binary or chain file, ``resume`` refuses
        block stores that are known to differ, and prints how to let them catch up.
        A member that was behind used to execute old blocks by the new rules. ``evnode_resume_accept_lag``
        overrides this. A halt that 1.2.0 recorded resumes with a warning.
      - Each entry of ``missing_protections``, in the JSON report and in the result
        of ``node_status_info``, has the new key ``command`` with the playbook that
        its remedy asks to run.
      - In every rolling upgrade, an upgraded follower leads before the old leader
        is upgraded. Members keep their last good binary until all have the new one,
        and a failed run prints the command that returns to it.
      - Preflight, a rolling upgrade and ``resume`` test a binary that is new to the
        cluster in a sandbox. They refuse one with which the guard could not prevent
        double-signing, unless ``evnode_allow_unguarded`` is set, and warn about what
        could not be tested, as with most of an EVM node. See ``docs/reference/binary-test.md``.
      - The ``backup`` playbook works on a halted chain. ``restore`` produces no block
        below the halt's last one, unless ``evnode_restore_accept_fork`` contains
        ``halt``.
      - The ``halt`` playbook stops the leader first, so that the members stop after
        the same block, and prints the unpublished heights.
      - The alert ``EvnodePortClosed`` reports a closed port between two members.
      - The examples of ``handover``, ``peer_id_info`` and ``rtt_info`` run as they
        are.
      - The guard reports a leader that does not wait one block time before its first
        block (``guard-margin``).
      - The health check has the notices ``binary-differs`` and ``stale-run-lock``.
      - The manual has an index, two diagrams, a complete table of ports, a summary
        of what is installed, and a comparison with ev-node's migration guide.
      - The metrics ``evnode_ha_memory_anonymous_bytes`` and ``evnode_ha_memory_available_bytes``,
        the dashboard and the alert ``EvnodeMemoryLow`` show a node's memory before
        it runs out.
      - The plan lists the services, packages, accounts, firewall rules and ports,
        and how long clients will wait. It leaves out rows that do not apply.
      - The two ``ExecStartPre=`` scripts in ``zz-evnode-ha.conf`` use named variables,
        and behave as before. The next run without tags rewrites that drop-in and
        reloads systemd. No node needs a restart for it.
      - With ``evnode_copy_accept_downtime``, ``backup`` works while one of three
        members is down.
      - With self-repair, a leader hands over if clients have got no answer for a
        minute.
      - '``status`` reports a closed port between two members as ``port-closed``,
        and so does the metric ``evnode_ha_port_reachable``.'
      - '``status``, ``evnode_ha_proxy_serving`` and ``/evnode-proxy-health`` rest
        on a request that the application answers. Its log may show ``OPTIONS /``
        from the user agent ``evnode-probe``.'
      - node_status_info - the option ``reach`` tests the other members' ports, and
        the member's own proxy and application.
      release_summary: "This release is for members that are only half broken, and
        for upgrades to an unknown binary. It also adds an uninstall.\n\n**Upgrade
        soon, for three security fixes:** with 1.2.0, every local account can control
        the client proxy, an execution\nclient's account can become root during a
        repair, and the Raft ports are open until a migration ends.\n\nTo upgrade
        from 1.2.0 or older, add these steps to those in ``docs/operate/upgrade-collection.md``:\n\n1.
        If the chain is halted, run ``resume`` with the new version before ``repair``.\n2.
        If reth's unit starts as root and switches accounts, as with ``setpriv``,
        set ``User=`` instead. If 1.2.0 has removed an abandoned block\n   from such
        a reth, check its data directory for files that belong to root.\n3. After
        ``repair``, run ``preflight`` to test the DA node's request size limit.\n\n``repair``
        closes HAProxy's CLI to local accounts, and replaces the keys for loopback
        ports. WebSocket clients have to reconnect up to three times."
      security_fixes:
      - Running ``migrate --tags clients`` replaces the keys that version 1.2.0 has
        created for loopback ports. It reloads each proxy three times, which closes
        WebSockets. ``status`` reports a proxy that still serves the CLI or admits
        such a key.
      - The Raft firewall is installed before the cutover. The Raft ports were open
        until the end of the migration.
      - The client proxy of version 1.2.0 served HAProxy's CLI on its statistics socket.
        Every local account on a member could change the proxy's access lists, and
        read or delete the key that protects loopback ports. The socket now serves
        only the statistics, over HTTP. Run ``migrate --tags clients`` to apply this.
      - The removal of an abandoned block runs only as the execution client's account.
        If the client's unit started as root and switched accounts in its command,
        for example with ``setpriv``, a playbook ran a binary of that account's choice
        as root. The repair now refuses such a unit, so set ``User=`` in it. If 1.2.0
        has repaired such a client, check its data directory for files that belong
        to root.
    fragments:
    - 1.3.0.yml
    - alerts.yml
    - binary-test.yml
    - da-request-size.yml
    - halt.yml
    - kept-settings.yml
    - manual.yml
    - migration.yml
    - partial-faults.yml
    - proxy-cli.yml
    - remedy-command.yml
    - start-delays.yml
    - unreadable-data.yml
    - unwind.yml
    - upgrade.yml
    release_date: '2027-01-01'
  1.4.0:
    changes:
      bugfixes:
      - '**A new or replaced host lost the transactions that it accepted before it
        had its proxy.** With ``evnode_client_proxy``, it now refuses clients until
        then, also between ``prepare`` and the cutover. So does a restored node until
        it produces blocks. Without the proxy, the plan of a replacement says to take
        the address out of service.'
      - '**A rollback could stop an EVM chain**, if the target''s reth was executing
        a block when the cluster ended. The hosts now remove that block, also on the
        full nodes and after an aborted cutover. If that fails on the target, a planned
        rollback aborts.'
      - '**With peered execution clients, a member that was cut off accepted transactions
        for 30 s**, lost them, and served receipts of an abandoned block. Its proxy
        now holds requests, closes WebSockets and fails ``/evnode-proxy-health`` within
        3 s.'
      - '**With** ``node.max_pending_headers_and_data``, **a DA outage caused repeated
        elections, and lost transactions.** A leader at that limit now stays and keeps
        accepting, unless another member''s DA node works. Without a watch port, that
        is unknown, and it stays.'
      - A backup of a halted chain kept ``resume`` from running. ``resume`` now aborts
        it.
      - A backup or a copy of the chain data no longer fails when it cannot mark the
        run lock on an unreachable member that has no part in it.
      - A drill could fail with a broken client path after it had restarted an execution
        client to remove an abandoned block. It now waits up to 90 s for that client's
        peers to redial.
      - A leader that serves no clients logs why self-repair does not transfer leadership,
        also if the reason is a host that is down.
      - A member that became unreachable at the start of ``halt`` kept the others
        from stopping. It now counts as having missed the halt.
      - A membership change failed after its rollback if a removed host was unreachable,
        and left a single sequencer. It now creates the new cluster, and names that
        host.
      - A membership change transfers leadership away from a member that it removes,
        whose own clients lost transactions.
      - A planned transfer triggers no election if its member has lost the leadership
        in the meantime. That deposed a leader that had not been drained.
      - A request to a former leader's frozen execution client gets an error within
        30 s, instead of hanging for ten minutes.
      - A rollback that was interrupted while its target fetched blocks could not
        be repeated, and reported a possible split brain.
      - A rollback without a lost member now lets its target lead first, if the quorum
        allows it. Its DA-included height could freeze.
      - AWX - the execution environment installs the versions in ``requirements.txt``.
        It took the newest ansible-core and cryptography, with which every job began
        with a deprecation warning.
      - After Ctrl-C or the loss of the controller, self-repair stayed suspended until
        the next run, or for a day after a backup, while ``status`` could be silent
        about it. It now resumes ten minutes after the last renewal, and the output
        and ``status`` say so.
      - After a rollback to another member, a former sequencer host that returned
        made the chain look like an unfinished cluster.
      - An outage recovery no longer starts members that missed a forced rollback,
        if another host has recorded that rollback.
      - Corrected result - ``/leader`` answers 503 while the member's execution client
        is down or behind its node, and after a restart of that client until the next
        block. Wallets got used nonces from such a client, and lost their transactions.
      - Corrected result - ``status`` could take a member that was starting or exiting
        for a single sequencer, and report ``split-brain``. ``node_status_info`` returns
        ``raft=false`` only for a node that answers another request.
      - Corrected result - ``status`` reports ``abandoned-block`` for a single sequencer
        or a full node too.
      - Corrected result - an old ``evnode_approved_plan`` no longer refuses ``rollback``,
        ``remove`` or another action on a single sequencer, or the rest of an approved
        membership change after its rollback.
      - Corrected result - at the limit ``node.max_pending_headers_and_data``, ``status``
        reports ``production-paused`` instead of ``no-block``. A rollback has to be
        forced there, and runs transfer leadership only if that ends the pause.
      - Corrected result - during a step that took over a minute, ``status`` reported
        a live run as interrupted, and a second run could take over its locks.
      - Corrected result - for a member with a frozen execution client, ``status``
        reports ``execution-silent`` instead of ``follower-lags``.
      - Corrected result - with ``evnode_approved_plan``, a membership change, a replacement
        or a changed setting on a cluster is refused unless the fingerprint is that
        of its own plan. Any value used to pass. The plan job now always sets the
        AWX artifact, and a plan on a cluster lists the new settings.
      - Corrected result - with peered execution clients, the proxy ignored a loopback
        port in ``evnode_proxy_ports``. It now takes that port, which needs TCP port
        9311 open between the members.
      - If ``restart``, ``lead`` or ``drill`` removes an abandoned block, it prints
        a warning with the block and the member. The report lists it too, in JSON
        as ``repairs``.
      - On Ubuntu 26.04, the restart of the node after a crashed handover no longer
        waits for a flush of all file systems.
      - On an EVM chain, ``backup``, ``rebuild`` and the rotation of the JWT secret
        were refused without ``evnode_execution_service``. They now find the client's
        unit as the migration does.
      - On systemd 255 and later, preflight and the uninstall no longer report ``unit-not-loaded``
        because another unit was enabled without a reload, as a snap update does.
      - The block store copy works if the node runs as root, and root's password is
        locked or its account has expired.
      - The plan's "Ports to open" lists the P2P port of the execution clients if
        they become peers.
      - The playbook ``remove`` stops an execution client that the collection has
        installed before it removes the proxy.
      - The playbook ``resume`` removes an abandoned block from a member that it starts,
        instead of failing.
      - The transfer to the first member with a new binary no longer waits 8 s in
        vain if the DA block time equals the block time.
      - The update of the DA start height, once a minute, could cancel a self-repair
        that had just been requested. The repair then started 30 s or one turn later.
      - With peered execution clients, the proxy could send requests to the leader
        before the last one, for 30 s after a leader change. That client may have
        an abandoned block, so it gave outdated answers and could lose a transaction.
      minor_changes:
      - '**Self-repair now removes an abandoned block from a reth that you have installed**,
        usually that of the first sequencer, if ``evnode_execution_service`` names
        its unit. It stops and starts that unit, and needs no execution client peering
        for it. If your inventory has both this setting and ``evnode_self_repair``,
        the next ``repair`` or ``migrate`` turns this on. To withdraw the permission,
        remove ``evnode_execution_service`` and run ``migrate``. The plan of a migration
        suggests the setting.'
      - A member whose host is blank counts as down for ``backup``, ``restart``, ``lead``
        and ``maintenance``.
      - A planned leadership transfer waits for a gap between DA submissions with
        open client ports, and drains shortly before it. Clients used to be held during
        that whole wait. With 1 s blocks, the median of their longest wait fell from
        9.6 to 5.7 s.
      - A restore that finds a later header on the DA layer prints its DA height.
        If it is forged, ``evnode_restore_accept_fork=header_BLOCK_at_DAHEIGHT`` ignores
        only that header, and keeps the rest of the DA check.
      - A rollback can name its target with ``evnode_rollback_to``, and lost members
        with ``evnode_rollback_lost``. ``evnode_rollback_trust`` can name any member.
        ``status`` reports ``inventory-outdated`` until the inventory is updated.
      - A rotation of the JWT secret stops the leader in a gap between DA submissions
        too.
      - A run renews its lock on all members while it lives. If it loses the lock,
        or cannot renew it on a member for five minutes, it stops before its next
        change, but completes an automatic rollback or revert.
      - AWX - ``awx/controller.yml`` has new job templates for ``repair``, ``verify``,
        ``lead``, ``restart``, ``maintenance``, ``halt``, ``resume`` and ``rebuild``,
        and separate ones for an upgrade, a forced rollback and taking over the run
        lock. The rollback, the backup and the workflow have surveys, so the workflow
        can replace a lost host. Load the file again, and grant the permissions in
        ``awx/README.md``.
      - AWX - messages in a job name the template to launch and its survey answers,
        instead of job tags and ``-e`` options.
      - An unfinished rotation, upgrade or rollout of settings suspends self-repair
        until a run finishes or reverts it. That includes an upgrade of only some
        members with ``evnode_restart``.
      - If the host in ``evnode_sequencer`` is unreachable or blank, ``backup``, ``restart``,
        ``lead``, ``maintenance``, ``repair`` and its own replacement use another
        member's records, and need no edit of the inventory.
      - New setting ``evnode_proxy_local_filters``, off by default and on in the example
        inventory. With peered execution clients, the member that a client calls serves
        its filters, WebSockets and ``admin_nodeInfo``, so they survive a leader change.
        A load balancer must then be sticky.
      - On an EVM chain, ``127.0.0.1:9311`` also leads to the WebSocket port. With
        peered execution clients, point nginx at that address, or it bypasses the
        proxy.
      - Preflight warns about a reth that keeps its newest blocks only in memory (``execution-in-memory``),
        which is its default. Set ``--engine.persistence-threshold 0 --engine.memory-block-buffer-target
        0``. This check and ``execution-rollback`` cover every member's reth, also
        one that you have installed.
      - Preflight warns about geth as the execution client (``execution-geth``), because
        it fails the soak test.
      - The health check has the notices ``run-active`` and ``unfinished-change``,
        and the watch service has the metrics ``evnode_ha_repair_suspended`` and ``evnode_ha_run_lock_age_seconds``.
      - The module ``handover`` has the options ``planned`` and ``client_unit``, and
        its receipt can have ``abandoned_block``.
      - The new playbook and tag ``repair`` starts stopped members and restores their
        files and services, also with a host down. It never starts a migration or
        changes the members. Use it instead of ``migrate`` in runbooks and scheduled
        jobs.
      - The plan of a rolling reboot says that each host's address is unavailable
        while it boots.
      - The plans of a rolling restart and of a rollback give the clients' wait beside
        the downtime, and the output gives both after a leadership transfer. The module
        ``member`` returns them as ``transfer``.
      - With ``evnode_proxy_local_filters``, filter polls wait during a rollback or
        leadership transfer, and while the member's newest block is not committed.
        reth's log filter would skip the block that replaces it.
      - run_lock - add the states ``renewed``, ``begun``, ``finished`` and ``reverted``,
        and the option ``changes``.
      release_summary: "This release is for EVM chains with reth, and for recovering
        a cluster at night, also from AWX or without its first host. It adds the\nplaybook
        ``repair``.\n\n**Upgrade soon:** with 1.3.0, a rollback can stop an EVM chain,
        a member that is cut off or new can lose the\ntransactions that it accepts,
        and the service account can put a Jinja template into a printed command.\n\nTo
        upgrade from 1.3.0 or older, add these steps to those in ``docs/operate/upgrade-collection.md``:\n\n1.
        With peered execution clients, set ``evnode_proxy_local_filters`` before ``repair``.
        If ``evnode_proxy_ports`` names a loopback port, also\n   open port 9311 between
        the members.\n2. After ``repair``, run ``preflight``.\n3. With peered execution
        clients, point nginx at ``127.0.0.1:9311``.\n4. Check your scripts against
        the entries that begin with \"Corrected result\", which can change what scripts
        see.\n\nAn interrupted run of 1.3.0 or older suspends self-repair until the
        next run."
      security_fixes:
      - Corrected result - ``halt`` and ``resume`` print and accept a chain ID with
        ``_`` in place of each special character, so that it cannot contain a template.
      - The service account could put a Jinja template into a printed command, through
        the chain ID or a path. Ansible evaluated it on the controller if the operator
        ran that command. Such a value is now printed as a placeholder.
    fragments:
    - 1.4.0.yml
    - accepted-transactions.yml
    - approval.yml
    - awx.yml
    - drill-peers.yml
    - evm-clients.yml
    - false-split-brain.yml
    - filter-polls.yml
    - hardening.yml
    - last-leader.yml
    - own-reth.yml
    - repair-request.yml
    - repair.yml
    - run-lock.yml
    - transfer-wait.yml
    - unreachable-hosts.yml
    modules:
    - description: Test and compare a member's node binaries
      name: member_binary
      namespace: ''
    - description: Read, write or validate a member's configuration files
      name: member_files
      namespace: ''
    - description: Restrict a member's Raft port to the other members
      name: member_firewall
      namespace: ''
    release_date: '2027-01-04'
  1.5.0:
    changes:
      bugfixes:
      - '**With the example** ``monitoring/keepalived.conf``, **the floating address
        stayed on a member that was cut off**, so all its clients got status 503.
        The example now checks ``/evnode-proxy-health``. Install ``curl``, update
        your copy, and delete the drop-in for ``keepalived.service`` that the old
        example described.'
      - A failure on one host did not end the stage on the others in the installation
        of execution clients, in ``resume`` and in ``backup``.
      - A member's Raft port was open for up to 30 s after a rebuild.
      - After ``adopt``, the manual's upgrade of the execution client had no effect,
        and the run did not say so.
      - After a failed catch-up, the other members still started the handover, and
        ``repair`` reported a split brain and advised to delete data. The target now
        rejoins the cluster, and ``repair`` rejoins it after an interruption.
      - An adopted chain could not be uninstalled, either before or after the undo.
        The uninstall now works after it.
      - Corrected result - **a rollback could lose blocks if a blank host and a lost
        one formed a quorum.** It now has to be forced.
      - Corrected result - **a rollback could remove committed blocks from reth,**
        and reported only one. It now aborts, unless it is forced.
      - Corrected result - **a rollback to a member that had missed an earlier rollback
        could start a second sequencer,** and a refusal recommended it. Such a rollback
        is now refused. A forced one is refused if a reachable host knows of another
        signer.
      - Corrected result - ``adopt`` **cut off a full node in a neighbouring container,
        which then accepted transactions that reached no block.** It now refuses until
        every neighbour uses an address that stays, and prints the changes. A Compose
        file that it accepted before may need such a change.
      - Corrected result - ``disk-full`` covered only the block store's disk. It now
        also covers those of the Raft log, the execution client and the services.
      - Corrected result - ``restart`` applied an edit of the execution client's unit,
        drop-ins or environment files to some members only, or to none, and reported
        success. It now restarts every client that has such an edit.
      - Corrected result - ``status`` stayed ``healthy`` after a DA node had lost
        its history, and self-repair restarted members for it. The cluster is now
        ``degraded``, with the reason ``da-history-lost``.
      - Corrected result - a host with a full disk or without Python was reported
        as lost. The message now has the cause.
      - Corrected result - a member with a new address could not rejoin. ``status``
        now reports ``address-changed``, and ``migrate`` creates the new cluster.
      - Corrected result - a rollback did not report that it had left the DA-included
        height frozen, unless the freeze was minutes old.
      - Corrected result - a service that could not write its state looked healthy.
        It now reports a failed duty.
      - Corrected result - for a sequencer in a container, ``status`` reported the
        state of a full node that publishes the same RPC port number.
      - Corrected result - the forwards of ``adopt`` took ports that other containers
        publish, so those containers did not start after a reboot. Run ``adopt`` again
        to remove them. A forward that does not start is now an error.
      - Corrected result - the plan of ``adopt``'s undo did not say that the execution
        client is restarted and its data directory moved. For such a chain, the plan
        has a new fingerprint.
      - If the new leader did not respond, ``lead`` failed with Ansible's "Conditionals
        must have a boolean result", or blamed an election. It now names the cause.
      - The Compose lines of ``adopt`` mixed several projects, which broke ``docker
        compose up``. Each project now gets its own block.
      - The ``ssh_args`` in the checkout's ``ansible.cfg`` and in ``docs/start/install.md``
        had dropped Ansible's default ``-C``, which doubled the upload of a migration.
        If you have copied that line, add ``-C`` to it.
      - The catch-up before a rollback stopped the chain if the quorum needed the
        target.
      - The plan named port 9311 even if no proxy was going to be installed.
      - The preview of a rollback reported the members in ``evnode_rollback_lost``
        as missing from the inventory, and advised adding them again. In a later cluster,
        it also printed their Raft IDs instead of their names.
      - With HAProxy 2.2, a refused WebSocket upgrade at port 9311 sent later calls
        on that connection to the WebSocket port. Run ``repair``.
      - '``adopt`` refused a binary that ``patchelf`` had changed, because it took
        it for a static one.'
      - '``monitoring/haproxy.cfg`` promised status 503 during a leader change, but
        also closes open requests without a status. Its comment now says that such
        a request may have been accepted.'
      - '``repair`` started a node whose disk was full, and could not start one if
        only the disk of its own records was.'
      - '``resume`` ended ``degraded`` if the execution client had just been restarted.
        It now waits up to 90 s for the client''s peers.'
      minor_changes:
      - A forced rollback saves the transactions of the blocks that it removes from
        reth, and prints their heights.
      - A member's ``journal.jsonl`` is rotated at 4 MiB.
      - A printed command names what must happen first, such as the end of a halt
        or the return of a host.
      - A rebuilt member gets the execution client's binary together with its data.
      - A refused rollback prints the command of one that loses no block, if there
        is one. It no longer suggests ``evnode_rollback_trust`` for a member that
        is down.
      - After ``adopt`` and its undo, the run waits up to 90 s for the earlier P2P
        peers, and reports a missing one (``peer-missing``).
      - New example ``monitoring/haproxy-sticky.cfg``, a sticky load balancer in front
        of the members' client proxies.
      - Self-repair restarts a member's node before it runs out of memory. Run ``repair``
        to update the services.
      - The client proxy's configuration gives the backends ``leader``, ``websockets``
        and ``last-leader`` the IDs that its state file has. Routing does not change.
        The next run of the stage ``clients`` reloads each proxy once, which closes
        WebSockets. ``ARCHITECTURE.md`` in a clone describes every backend.
      - The example inventory marks the lines to set, among them the execution client's
        unit, and sets ``evnode_copy_port``. Existing inventories need no change.
      - The internal module ``member`` no longer accepts the states of ``member_binary``,
        ``member_files`` and ``member_firewall``. No playbook or role used them there.
      - The manual explains what a high RTT between members costs, and defines "published",
        "abandoned block" and "orphaned block".
      - The manual has a walkthrough from a Compose stack with reth to a cluster.
        Its task pages are numbered procedures, and their rare cases are in the reference.
      - The metric ``evnode_ha_disk_available_bytes`` and the alert ``EvnodeDiskFilling``
        warn a day before a disk is full. Run ``repair``, and reload Prometheus.
      - The plan and the migration report if no member will serve clients, and print
        the setting that changes it (``no-client-address``).
      - The plan, the migration and ``status`` name each connected full node that
        has only one member as its peer (``full-node-one-peer``). The manual has a
        Compose override for the full nodes of ev-toolbox.
      - '``da_info`` has the option ``inclusion_timeout``.'
      - '``monitoring/haproxy.cfg`` and the manual''s nginx block now fit an EVM chain
        as they are. The first serves ports 8545 and 8546. The second uses port 9311,
        and no longer closes a WebSocket after 60 s without a message.'
      - '``restart -e evnode_execution_program=FILE`` upgrades reth or geth, also
        in an adopted image. It tests the binary first, and reverts a member that
        fails. The AWX template "evnode: upgrade" takes either URL, or both.'
      - '``restart`` and ``repair`` start a stopped execution client that ``evnode_execution_service``
        names.'
      - '``status`` and ``repair`` wait only once for a host that drops packets, so
        ``repair`` restarts a stopped chain sooner. The checkout''s ``ansible.cfg``
        no longer sets ``retries``, like the one in the manual.'
      - '``status`` has notices for an execution client that needs a restart, and
        for clients with different versions.'
      - '``status`` has the notice ``memory-low``.'
      release_summary: 'This release is for EVM chains from Docker Compose that run
        for months without an operator. Self-repair restarts a member before it runs

        out of memory, ``restart`` upgrades reth, and the manual has a walkthrough.


        **Upgrade soon:** with 1.4.0, the followers can run out of memory together,
        a rollback can start a second sequencer or lose blocks, and

        ``adopt`` can cut off a full node.


        To upgrade from 1.4.0 or older, add these steps to those in ``docs/operate/upgrade-collection.md``:


        1. If you have run ``adopt`` with Docker, run ``adopt`` again. It removes
        the forwards that keep other containers from starting after a reboot.

        2. Send a transaction to each full node on the adopted host. If there is no
        receipt, give the full node its peers (``docs/migrate/full-nodes.md``).

        3. If you use the example ``keepalived.conf``, update your copy. The old example
        has no health check.

        4. If you have copied ``ssh_args`` from the manual, add ``-C`` to it.

        5. Check your scripts against the entries that begin with "Corrected result",
        which can change what scripts see.


        ``repair`` reloads each client proxy once, which closes WebSockets.'
    fragments:
    - 1.5.0.yml
    - advice.yml
    - compose-neighbours.yml
    - dead-host.yml
    - front-ends.yml
    - lead-no-response.yml
    - member-states.yml
    - proxy-backend-ids.yml
    - resume-peers.yml
    - rollback-lost.yml
    - ssh-compression.yml
    - task-pages.yml
    - unattended.yml
    release_date: '2027-01-05'
  2.0.0:
    changes:
      breaking_changes:
      - '**Every run now finds the execution client''s unit, and uses it as if** ``evnode_execution_service``
        **named it.** Self-repair may restart your own reth to remove an abandoned
        block, ``repair`` starts a stopped client, needrestart leaves the client alone,
        and ``rebuild`` gives it the source''s binary. To upgrade, run ``repair``
        once. You can then remove the setting, unless the plan says that no unit was
        found. The next ``restart`` applies pending edits of that unit, so review
        what ``status`` reports as ``restart-pending``.'
      - A ZFS dataset with less than 2 GiB free is now ``disk-full``, whatever its
        size. Raise a smaller quota on a directory of the node or its execution client.
      - A backup is larger, because it has the binaries. If 1.5.0 or earlier has adopted
        a sidecar of your execution client, list its mounts as described in ``docs/operate/backup.md#sidecars``.
        Until then, backups leave out the execution client.
      - A cluster whose migration has ended before the stage ``finalize`` is ``degraded``,
        with the reason ``migration-unfinished``. Run ``repair``.
      - A cluster without ``evnode-drain-<unit>.service`` is ``degraded``, with the
        reason ``drain``. Run ``repair`` after the upgrade. It installs the unit,
        and restarts no node for that.
      - A cutover that would leave a client port without a route to the leader is
        refused, and so is one with ``--skip-tags clients``. Name the ports in ``evnode_proxy_ports``,
        or set ``evnode_client_proxy`` to ``false``. An existing cluster without a
        route is ``degraded``.
      - A member whose Raft directory is missing, empty or an older copy no longer
        starts, and ``status`` reports ``state-lost``. Mount its volume, or run ``repair``,
        which gives it a new Raft log once a quorum of the other members is in sync.
        Run ``repair`` after the upgrade to install this check.
      - A member's P2P listener now has the IP version of its ``evnode_address``.
        A cluster with IPv6 addresses and the listener ``/ip4/0.0.0.0`` switches at
        its next ``restart``. Before that, give its full nodes the IPv6 peers that
        ``status`` prints.
      - A membership change deletes the signing key and its passphrase on a removed
        member, also if it has to be repeated after an interruption. To make that
        host a member again, put it back into the inventory, and it gets both again.
      - A migration is refused if reth runs with ``--engine.allow-unwind-canonical-header``,
        or without ``--engine.always-process-payload-attributes-on-canonical-head``
        although it has that flag. Correct the flags and restart reth. An existing
        cluster gets a warning.
      - A migration that was approved with an earlier release and without the proxy
        or self-repair has a new fingerprint. Approve its plan again.
      - 'A run that would send secrets to a new host is refused unless SSH checks
        its host key. That is a migration or a membership change, including ``preflight``
        and ``plan``, and ``restore`` and ``remove``. AWX has the check off by default:
        add the variables from "Host keys" in ``awx/README.md``. Elsewhere, stop using
        ``host_key_checking = false`` and ``StrictHostKeyChecking=no`` or ``accept-new``.
        Or set ``evnode_accept_unverified_hosts`` to ``true``.'
      - AWX - ``awx/controller.yml`` no longer has your site's values. Move them to
        ``awx/site.yml``, add the SSH host keys, and run ``awx/load.yml``, which keeps
        your schedules and grants. See ``awx/README.md``, "Update". Each template
        now runs its own playbook in ``playbooks/``.
      - AWX - in a workflow, ``evnode_program`` and ``evnode_execution_program`` need
        their checksums also if they are files.
      - An action beside a stage, such as ``--tags rollback,plan`` or ``--tags status,verify``,
        is refused. It used to run both. Run them one after the other, and preview
        an action with ``--check``.
      - An edit of an execution client's chain file is now a pending restart, and
        ``restart`` applies it. The run refuses an edit that only some members have,
        or that changes block 0, an active rule or one that is about to activate.
        Make the files equal, or pass the right one in ``evnode_execution_chain_file``.
      - An unknown ``evnode_`` variable in the inventory stops every run that changes
        something, except ``repair`` and ``rollback``, which then apply no changed
        setting. Correct the names that ``status`` reports as ``unknown-setting``,
        and give your own variables another prefix.
      - If the inventory gives a host the name, address or node ID of another member,
        the health is ``degraded``, with the reason ``inventory-mismatch`` and the
        correct entries. It used to be ``healthy``, with each member under the other's
        name. ``repair`` then only starts stopped members, and all other runs are
        refused.
      - No cluster is created if ``nft`` is missing, or the test of the Raft firewall
        fails. Install nftables. If your own firewall restricts the Raft port, set
        ``evnode_close_raft_ports`` to ``false``. An existing cluster gets a warning.
      - 'On an EVM chain, a copy of the block store now includes the execution client''s
        data without ``evnode_execution_service``, and ``evnode_seed: auto`` can choose
        it. Open the port after ``evnode_copy_port`` too, or set ``evnode_seed: follow``.
        If the data cannot be copied, the new members execute all blocks.'
      - Only ``restart`` now restarts a running execution client whose binary was
        replaced. ``repair`` and a migration did so too, without testing that binary.
        After you install a binary yourself, run ``restart``.
      - Preflight refuses a pruned EVM chain whose execution client data cannot be
        copied (``client-history-pruned``). This was a warning, and the new members
        could not catch up. Correct the cause that the check names.
      - The block store of a member moves from ``data.store`` to ``data/cluster``,
        so that an archive of ``config`` and ``data`` contains the chain. That takes
        one restart of each node, so run ``repair`` and then ``restart``. Then save
        ``data`` instead of ``data.store``. A backup job that still names ``data.store``
        fails. A host without the immutable attribute keeps ``data.store``, and ``status``
        names it.
      - The controller needs Python 3.15 and ansible-core 2.22. A migration with an
        older ansible-core is refused. Create the virtual environment again with Python
        3.15, install ``requirements.txt``, and rebuild the execution environment
        of AWX. The members keep their Python.
      - The fingerprint of a migration no longer depends on the order of the inventory.
        If yours does not list the sequencer first and the joiners in alphabetical
        order, run ``plan`` again, and approve the new fingerprint.
      - The health is ``degraded``, with the reason ``inventory-mismatch``, while
        ``evnode_address`` or ``evnode_node_id`` differs from the cluster's.
      - The migration of a chain with forced inclusion is refused, because a failover
        can stop it for hours. Remove ``da.forced_inclusion_namespace``, or set ``evnode_accept_forced_inclusion``
        to ``true``. An existing cluster gets a warning.
      - The module ``handover`` fails unless the handover is committed. Set ``require_commit=false``
        if your playbook evaluates the receipt.
      - The modules ``follow_progress``, ``node_status_info``, ``run_lock``, ``secret_files``
        and ``sequencer_info`` are now internal, and can change in any version. For
        the state of a cluster in a playbook of your own, run ``status`` with ``evnode_status_file``.
      - The services and ``status`` read the DA address and token from a record beside
        a member's ``evnode.yaml``, and no longer follow a manual edit of that file.
        Set them in ``evnode_config_overrides``, and run ``restart``.
      - The setting of an action after ``-e``, such as ``evnode_program`` without
        ``restart``, is refused instead of ignored. If you pass one file of variables
        to every run, move settings such as ``evnode_backup_dir`` to the inventory.
      - '``EvnodeDaBacklog`` no longer falls back to the included height. Upgrade
        the members before you load the alert rules.'
      - '``adopt`` now recreates containers where it used to refuse and print the
        changes, and ``migrate`` recreates a full node beside an adopted sequencer
        that lacks a member as a peer. Both append a marked block to the project''s
        override file. To keep making these changes by hand, set ``evnode_edit_compose:
        false``. Lines that you have merged by hand stay as they are, and the undo
        still prints those to remove.'
      - '``adopt`` refuses if ufw or firewalld has no rule for a port that the sequencer''s
        containers publish, because the unit would lose those clients. Run the printed
        command, or add a rule of your own for that port.'
      - '``backup`` is refused if it would leave a disk of the member below the limit
        of ``disk-full``. Delete old backups, or set ``evnode_backup_dir`` to another
        disk.'
      - '``backup`` writes its backup and then fails until the inventory sets ``evnode_backup_secrets``.
        Before your next scheduled backup, set it to ``encrypted`` and give the job
        a Vault password, or to ``false`` if you keep the secrets elsewhere. ``true``
        still includes them unencrypted.'
      - '``data/!fence`` on a member is immutable. A recursive ``chown``, ``chmod``
        or ``rm`` of the node''s home reports an error for it. Before you wipe a member,
        run ``chattr -i`` on that file.'
      - '``evnode_client_proxy`` is now ``true`` by default. A cluster without the
        proxy is ``degraded``, and its next ``migrate`` installs HAProxy and resets
        open connections once. Open port 9310 and your client ports between the members
        first. If your own load balancer follows the leader, set ``evnode_client_proxy``
        to ``false``. Deleting the setting no longer removes the proxy after a rollback.'
      - '``evnode_copy_port`` is now 5100 by default, and ``0`` selects that port
        instead of a random one. If 5100 or 5101 is in use, set another port. The
        check ``copy-port-filtered`` is gone, because ``port-filtered`` covers it.'
      - '``evnode_proxy_local_filters`` is now ``true`` by default. An installed proxy
        keeps its value. For a new proxy on an EVM chain, make your load balancer
        sticky, or set it to ``false``.'
      - '``evnode_seed: auto`` uses the corrected estimate, so it copies from about
        43,000 blocks instead of 84,000, and from about 9,000 on an EVM chain. A copy
        stops its source for some seconds. To avoid that, set ``evnode_seed: follow``.
        Otherwise approve a pending plan again.'
      - '``evnode_self_repair`` is now ``true`` by default, so a member may restart
        its own node or execution client. The next ``migrate`` installs it, and needs
        port 9310 between the members. To do without, set it to ``false``.'
      - '``migrate`` installs the proxy on the loopback ports of an adopted execution
        client without ``evnode_proxy_ports``. On an adopted chain that has no proxy
        yet, open port 9311 between the members, or set ``evnode_client_proxy`` to
        ``false``.'
      - '``restart``, ``lead``, ``maintenance``, ``backup``, ``rebuild``, ``rotate``,
        ``drill`` and the copy for a new member refuse to stop a node if the quorum
        would then depend on a member that could not restart or take over, or on members
        that do not reach each other. Fix what ``status`` reports first.'
      - '``restart``, ``repair``, ``rebuild``, ``resume`` and ``migrate`` replace
        the chain file of a member that lacks the cluster''s rules, also if you have
        installed its execution client yourself. If another tool manages that file,
        give it the current one.'
      - '``restore`` needs ``evnode_restore_sha256`` for a backup. If you have not
        kept the checksum, set it to ``none``.'
      - '``status`` and ``verify`` fail with the new reason ``fork`` if members differ
        in more than one block, or if a block that only some of them have was published,
        or may have been. Both say which history the DA layer got first. ``rebuild``
        and an unforced ``rollback`` refuse to discard it. Before you upgrade, rebuild
        every member that is reported as ``second-history``: an orphaned block that
        the DA node has pruned can no longer be told from a fork.'
      - '``status`` is ``degraded`` if a running member would not start again (``cannot-restart``,
        ``not-enabled``, ``tool-missing``), and for ``clock-offset``, ``path-mtu``,
        ``raft-timings`` and a ``slow-disk`` whose flushes are too slow for a failover.
        After the upgrade, run ``status`` once and follow its remedies, before a job
        relies on ``evnode_fail_on_degraded``.'
      bugfixes:
      - A Celestia node that has lost its peers is no longer reported as reset (``da-history-lost``).
      - A comment, a blank line or CRLF line ends in a member's ``evnode.yaml`` no
        longer hide its Raft peers and its P2P port from the checks.
      - A cutover or rollback of a lazy chain, or of one with more than 5 s between
        blocks, lost the transactions that were accepted last. Such a chain is now
        drained too, so its clients wait or are refused during the handover.
      - A damaged record that a run does not need, such as the last handover's receipt,
        no longer makes a host unreadable or prevents a rollback.
      - A forced rollback no longer waits for its target to fetch the blocks of another
        history.
      - A fork is no longer reported as an orphaned block, with the advice to rebuild
        the holder of the original history.
      - A full ZFS pool below a small dataset, and a full project quota of XFS or
        ext4, are reported as ``disk-full``.
      - A leader with a slow disk keeps its clients, and the watch service no longer
        triggers elections for it.
      - A list of members may have spaces after its commas.
      - A member that booted with an empty Raft directory, as when its volume was
        not mounted, could fork the chain together with a lagging member.
      - A rollback made a frozen DA-included height permanent, so the single sequencer
        stopped pruning. If the target prunes and all members are in sync, the rollback
        now repairs that height first, which can take some minutes. It continues with
        a warning if the repair fails.
      - A sequencer in a container without a published RPC port is no longer reported
        as ``production-unknown``.
      - A wrong clock on a member or on the controller no longer changes whether a
        member is in sync, whether blocks are being produced, whether a port is closed,
        or whether a rollback notices another signer. It no longer fails a drill.
      - AWX - reports name the AWX user and job, and the advice after a cancelled
        or failed job no longer assumes a command line.
      - AWX - the manual's text for a notification is one that AWX accepts.
      - After a clock had stepped back, ``/leader`` returned 200 on leaders that could
        not produce a block, and the transactions that they accepted were lost. The
        proxy now holds or refuses these requests.
      - An installed or adopted reth on an IPv6 member gets ``--addr=::``, so that
        it can be peered. For any other reth, preflight and ``status`` print that
        flag.
      - If the configuration of a replacement for a lost member could not be written,
        the other members went on with the next stage. The run now stops.
      - If the inventory lacks a member, runs print its name and address, and no longer
        recommend a command that is refused.
      - Members with IPv6 addresses dialed a P2P port on which nothing listened, so
        the migration failed after preflight had passed. Preflight now refuses a sequencer
        that does not listen at its member address (``p2p-other-address``), and reports
        a firewall that rejects its P2P port.
      - On a busy host, a membership change could be refused with ``client-port-filtered``
        for port 9311, although no firewall blocked it.
      - On a host with ufw, the Compose changes that ``adopt`` prints cut the other
        containers off. Its refusal now begins with the firewall rule. Approve a pending
        plan of ``adopt`` again.
      - On an overloaded host, the handover's watchdog could expire during its first
        steps, which aborted the cutover.
      - Preflight no longer advises to open the client proxy's ports in a firewall
        when the cause is a wrong ``evnode_address``.
      - Preflight refuses members with different IP versions (``mixed-ip-versions``),
        which could not reach each other's services.
      - Reordering the hosts of the inventory no longer changes ``raft.peers`` or
        the services, and asks for no restart.
      - Self-repair delayed, and then gave up on, a follower whose restarts froze
        its DA-included height again at a later block. The follower now restarts again
        in its next turn, up to ten times.
      - The alerts ``EvnodeNoBlock``, ``EvnodeProxyNotServing`` and ``EvnodeUnguarded``
        no longer compare a member's clock with that of Prometheus. Load the new rules
        to get this fix.
      - The cache of ZFS counts as available memory. It caused ``memory-low``, and
        needless restarts by self-repair.
      - The fault tolerance no longer counts a member that could not restart or take
        over, and holds whichever members fail.
      - The manual's Compose override for an ev-toolbox full node no longer passes
        a flag that keeps ev-reth 0.2.2 from starting.
      - The node and its execution client now wait for the mounts of their data, also
        for those with ``nofail`` or ``_netdev``.
      - The notice ``execution-version-differs`` also compares the checksums of the
        running binaries, because ev-reth reports only the version of reth.
      - The output by stages shows the cause of a failure in a loop, instead of "One
        or more items failed".
      - The plan assumed that new members fetch 700 blocks per second, nine times
        the rate that was measured for a long chain. Its estimate now depends on the
        chain's length and kind, and it recommends a copy if that is much faster.
      - The proxy's own port, 9311 by default, answered 403 to everything if the execution
        client's ``--ws.port`` was lower than its ``--http.port``, as after ``adopt``
        of an ev-toolbox stack. It now reads both ports from the client's flags. Run
        ``repair``.
      - The remedy for a missing Raft directory is no longer to restore it, which
        can make a member vote twice.
      - The repair before a rollback could itself freeze the DA-included height at
        a later block. The rollback now repeats the repair, up to twice.
      - The time left of a sync allows for the blocks that the chain adds meanwhile.
      - With renamed hosts, ``repair`` started no member of a stopped chain, and ``status``
        blamed the client proxy.
      - Without execution client peering, a drain left a backlog of more than about
        two blocks in the former leader's pool. It now waits for that backlog until
        its timeout, and warns of the rest.
      - '``adopt`` and its undo wait until the execution client''s pool is included
        before they restart it. ev-reth 0.3 and 0.4 lost that pool.'
      - '``adopt`` warns of the transaction pool of every reth that has to be recreated.
        It omitted that for ev-reth 0.2.2, and for 0.3 and 0.4, which do not save
        their pool. The manual no longer recommends a restart to release a stuck pool.'
      - '``rebuild`` tests the ports of the copy before it moves the member''s data
        aside.'
      - '``restart`` refuses an unknown name in reth''s ``--http.api`` or ``--ws.api``
        before any restart. The first member''s execution client used to stay down.'
      - '``restore`` accepts the paths that ``adopt`` has chosen. With the backup''s
        checksum, it asks for no confirmation of unusual paths.'
      - '``restore`` refuses a chain file that drops or changes the backup''s rules.
        An outdated file used to remove a scheduled fork.'
      - '``status`` names a slow disk and a path that drops large packets. It used
        to report a silent or lagging member, and to advise checking a Raft port that
        was open.'
      major_changes:
      - A backup contains both binaries with their libraries, the chain file, and
        the execution client's flags. With the backup's checksum, ``restore`` builds
        a blank host from it, and no longer needs ``evnode_program`` or an installed
        execution client.
      - AWX - ``awx/load.yml`` loads the project, the inventory, the templates, two
        teams with their permissions, and disabled schedules for status and backup.
        It turns the check of SSH host keys on for every job.
      - 'AWX - the workflow "evnode: check, approve, upgrade" installs binaries only
        after an administrator has approved their checksums. There are templates for
        ``adopt``, ``drill`` and ``remove``, and every template that changes something
        offers check and diff mode.'
      - Hosts in the optional inventory group ``evnode_load_balancers`` get a sticky
        load balancer for HTTP and WebSockets, on ``evnode_load_balancer_port``. It
        follows membership changes, rollbacks and the uninstall.
      - With ``evnode_rpc_port``, every member's proxy serves other hosts, so nginx
        is needed only for TLS. ``migrate`` first removes the API ``admin`` from the
        execution clients that the collection has installed or adopted, and refuses
        any other client that serves it.
      - '``adopt`` makes the changes to the Compose projects itself, tests each neighbour''s
        connection from its container, and puts the projects back if a step fails.
        Its undo restores the files. It also gives an adopted reth the flags that
        a cluster needs.'
      - '``evnode_backup_secrets: encrypted`` puts the signing key and the other secrets
        into the backup, encrypted with Ansible Vault.'
      - '``migrate`` gives a full node in the Compose projects of an adopted host
        all members as peers, also after a membership change.'
      - '``restart -e evnode_execution_chain_file=FILE`` schedules a hard fork. It
        tests the chain file on all members, rolls it out like a new binary, and reverts
        all members if one fails before the activation.'
      - '``status`` compares the chain rules that the execution clients have loaded,
        including ev-reth''s ``evolve`` settings. A difference is ``degraded``, with
        the reason ``chain-rules-differ``. The new alert ``EvnodeChainRulesDiffer``
        uses the metric ``evnode_ha_client_rules``. Run ``repair`` to update the members''
        services, and install the new alert rules.'
      minor_changes:
      - A leader is drained before ``systemctl stop``, ``systemctl restart`` or a
        reboot by hand, so it loses no accepted transaction. The new unit ``evnode-drain-<unit>.service``
        does that. With 1 s blocks, such a stop takes about 3 s longer.
      - A member may have a portable build of Python, such as conda's. The check ``python-incomplete``
        is gone.
      - A run that fails because of the chain's health fails on the members that cause
        it, which AWX and the recap then show.
      - AWX - the execution environment no longer contains the collection, and needs
        no rebuild for each release.
      - 'AWX - the survey of "evnode: status" has ``evnode_fail_on_degraded``, so
        a schedule can alert on a degraded chain.'
      - Each host has the number of its data format. A run upgrades the records, units
        and services of an older host directly after it has acquired the run lock,
        and refuses a host with a newer format. ``status``, ``plan``, ``--check``
        and a rollback need no upgrade. Do not run an older version of the collection
        on an upgraded host.
      - HAProxy is installed before the initial sync, and preflight tests the watch
        port also without a proxy.
      - Hosts can be renamed in the inventory. Each keeps the Raft node ID that its
        host has, until the next cluster is created. ``status`` has the notice ``hosts-renamed``
        until ``repair`` has given the services the new names.
      - Hosts compile the files of a module once instead of twice, and ``lead`` needs
        one round of calls fewer.
      - If ufw or firewalld blocks a port, preflight ends with the commands that open
        all ports between the members.
      - On Debian, Ubuntu and the RHEL family, ``migrate`` installs missing tools
        such as nftables, iproute2 and ping, also on an existing cluster, and then
        repeats preflight. The plan lists the packages for each host. They no longer
        cause ``tool-missing``.
      - Preflight no longer reports ``binary-unverified`` for every EVM chain, or
        ``da-unchecked`` for a chain whose DA node has no accounts, such as ``local-da``.
        ``adopt --check`` no longer ends with a note that recommends ``preflight``.
      - Preflight takes less CPU time on the controller for a large cluster. With
        15 members, its checks took several seconds.
      - The client proxy's configuration, units and nftables rules come from templates
        in ``roles/clients/templates/``.
      - The execution client's unit is also found behind a proxy, and for a ``restore``.
      - The manual has one page per topic. The rare cases of a task are at the end
        of its page, and the upgrade steps of each release are in this changelog.
      - The manual says that an upgrade from ev-reth 0.2.2 needs a halt, and at which
        stops a release of ev-reth loses its pool.
      - The new reason ``records`` reports a member whose record of its Raft peers
        and DA settings is missing or damaged.
      - The plan names the execution client's unit on each member, and says whether
        self-repair may restart it.
      - The request with the user agent ``evnode-probe`` has 9 kB of headers.
      - '``--list-tasks`` shows the tasks of the main roles. Outage recovery, the
        handover, the services, the halt and the removal have roles of their own,
        so task names have new prefixes.'
      - '``/evnode-proxy-health`` and ``evnode_ha_proxy_serving`` fail on a member
        that loses large packets to or from the leader, or whose running node no longer
        receives the Raft log. ``/in-sync`` fails in the second case too.'
      - '``backup`` lists everything that a restore needs besides the backup, and
        ``restore`` names all missing inputs in one error.'
      - '``restore`` generates the JWT secret if it installs the execution client,
        and needs no environment file that set no variable.'
      release_summary: "**This release has breaking changes.** The next section lists
        all of them. These affect most installations:\n\n* The controller needs Python
        3.15 and ansible-core 2.22.\n* The client proxy and self-repair are on by
        default.\n* A member's block store moves from ``data.store`` to ``data/cluster``,
        so your own backup jobs need a change.\n* ``backup`` fails until you have
        set ``evnode_backup_secrets``.\n* Unknown settings, and new hosts whose SSH
        host key is not checked, are refused.\n* ``status`` is ``degraded`` in more
        cases, such as a member that would not start again.\n\n**Upgrade soon:** with
        1.5.0, a member that boots without its Raft directory can fork the chain.\n\nTo
        upgrade from 1.5.0:\n\n1. Still with 1.5.0, run ``status``, and rebuild every
        member that it reports as ``second-history``.\n2. Create the controller's
        virtual environment again with Python 3.15, and install this version. Turn
        SSH host key checking on if it is off.\n   In AWX, follow \"Update\" in ``awx/README.md``.\n3.
        Run ``status``, which changes nothing. Correct the names that it reports as
        ``unknown-setting``. If the members have IPv6 addresses, give\n   your full
        nodes the peers that it prints.\n4. In the inventory, set ``evnode_backup_secrets``
        to ``encrypted`` or ``false``. If you have edited the DA address or token
        on a member, put it into\n   ``evnode_config_overrides``.\n5. Turn off what
        you do not want: ``evnode_client_proxy`` if your own load balancer follows
        the leader, ``evnode_self_repair``, and\n   ``evnode_edit_compose`` if runs
        must not change your Compose projects.\n6. Between the members, open ports
        9310, 5100 and 5101, and your client ports. If a client port listens on loopback
        only, as after ``adopt``, also\n   open 9311.\n7. Run ``repair``. It updates
        the units and services, and restarts the followers one at a time. You cannot
        return to 1.5.0 afterwards.\n8. Run ``status``, and review what it reports
        as ``restart-pending``, because that now includes edits of an execution client's
        unit and chain file.\n   Then run ``restart``, which restarts the leader.\n9.
        In your own backup jobs, save ``data`` instead of ``data.store``, except on
        a host that ``status`` names. If ``adopt`` has moved a sidecar of your\n   execution
        client, list its mounts (``docs/operate/backup.md#sidecars``).\n10. If ``status``
        reports ``not-installed`` for your cluster, run ``migrate``. It installs the
        proxy and self-repair, resets open connections once, and\n    restarts no
        node. On an EVM chain, make your load balancer sticky first. Skip this step
        after a rollback, because it would start a migration.\n11. Load the alert
        rules and the dashboard again.\n12. Run ``status``, and follow its remedies.
        Approve any pending plan again, and check your scripts against the breaking
        changes.\n"
      removed_features:
      - An approval of 1.3.0 or older for a membership change or a replacement is
        no longer accepted. Approve its plan again.
      - Ansible no longer names a replacement for the modules that 1.0.0 has removed.
      - Delete these settings of 0.1.0, which had no effect any more - ``evnode_agree_timeout``,
        ``evnode_anchor``, ``evnode_anchor_port_offset``, ``evnode_arm_timeout``,
        ``evnode_config_dir``, ``evnode_follow_lag``, ``evnode_freeze_timeout``, ``evnode_raft_timing_profile``,
        ``evnode_require_all``, ``evnode_resume_timeout``, ``evnode_soak`` and ``evnode_state_dir``.
      - The setting names of 0.1.0 are refused as unknown. In ``evnode_config_overrides``,
        use ``raft.raft_dir`` for ``evnode_raft_dir``, ``raft.snap_count`` for ``evnode_raft_snap_count``,
        ``raft.snapshot_threshold`` for ``evnode_raft_snapshot_threshold``, ``raft.trailing_logs``
        for ``evnode_raft_trailing_logs``, and keys such as ``raft.heartbeat_timeout``
        for ``evnode_raft_timings``. Replace ``evnode_report_dir`` with the environment
        variable ``EVNODE_REPORT_DIR``, and the value ``copy_then_follow`` of ``evnode_seed``
        with ``copy``.
      security_fixes:
      - The path of a URL, where hosted DA nodes have their token, is masked in output,
        diffs and reports. If your chain has such a URL, approve a pending plan again,
        and replace a token that is in a stored log.
    fragments:
    - 2.0.0.yml
    - awx-load.yml
    - changed-hosts.yml
    - clear-requests.yml
    - complete-backups.yml
    - compose-projects.yml
    - controller.yml
    - degraded-hosts.yml
    - ev-reth-versions.yml
    - forks-and-clocks.yml
    - found-client.yml
    - hard-fork.yml
    - identity.yml
    - ipv6-zfs-and-backlog.yml
    - late.yml
    - many-members.yml
    - old-names.yml
    - output-2.yml
    - packages-and-firewall.yml
    - planned-stops.yml
    - records.yml
    - refrozen-follower.yml
    - reset-probe.yml
    - roles-and-templates.yml
    - rollback-da.yml
    - rpc-address.yml
    - safe-defaults.yml
    - safety.yml
    - speed.yml
    - stalled-da-node.yml
    - start-check.yml
    - store-directory.yml
    - websocket-port.yml
    modules:
    - description: Change the Docker Compose projects around an adopted sequencer
      name: compose_projects
      namespace: ''
    - description: Read a sample of a host's blocks, and find out which block the
        DA layer got first
      name: fork_info
      namespace: ''
    - description: Inspect the host of a load balancer, or send it requests
      name: load_balancer_info
      namespace: ''
    - description: Compare and transfer the chain file of a member's execution client
      name: member_chain_file
      namespace: ''
    - description: Create or discard a member's Raft state
      name: member_raft
      namespace: ''
    - description: Remove what a cluster or the collection has left on a host
      name: member_removal
      namespace: ''
    - description: Install a member's services, or find out what is outdated
      name: member_services
      namespace: ''
    - description: Set up the account and the systemd unit of a member's node
      name: member_unit
      namespace: ''
    plugins:
      filter:
      - description: Quote a value for an HAProxy configuration
        name: haproxy_quote
        namespace: null
      - description: Quote a value for an nftables script
        name: nftables_quote
        namespace: null
      - description: Quote a value for a systemd unit
        name: systemd_quote
        namespace: null
    release_date: '2027-01-10'
