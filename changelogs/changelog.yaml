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
      release_summary: 'Clients can keep their address and their transactions through
        a migration, a restart or a rollback. The cluster survives a power loss

        of all members and a wrong setting, and can be backed up and restored. The
        changes below are those since the first release that was named 1.0.0.


        To upgrade:


        1. Install this version.

        2. Run ``migrate`` to update the members.

        3. Do the steps for your release in ``docs/operate/upgrade-collection.md``.'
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
      release_summary: 'This release is for chains with 100 to 500 ms blocks, steady
        traffic, pruning, nginx or reth.


        **Upgrade soon:** with 1.1.0, a member can fork the chain after a Raft snapshot,
        and transactions from a program on a member can be lost.


        1. Install this version.

        2. Run ``migrate``.

        3. Run ``restart``.


        ``docs/operate/upgrade-collection.md`` has all steps.'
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
      release_summary: 'This release is for members that are only half broken, and
        for upgrades to an unknown binary. It also adds an uninstall.


        **Upgrade soon, for three security fixes:** with 1.2.0, every local account
        can control the client proxy, an execution

        client''s account can become root during a repair, and the Raft ports are
        open until a migration ends.


        1. Install this version.

        2. On a cluster, run ``migrate`` and then ``preflight``.

        3. On a chain that was rolled back, run only ``migrate --tags clients``, because
        ``migrate`` would start a migration.


        ``docs/operate/upgrade-collection.md`` has all steps.'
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
      release_summary: 'This release is for EVM chains with reth, and for recovering
        a cluster at night, also from AWX or without its first host. It adds the

        playbook ``repair``.


        **Upgrade soon:** with 1.3.0, a rollback can stop an EVM chain, a member that
        is cut off or new can lose the

        transactions that it accepts, and the service account can put a Jinja template
        into a printed command.


        1. Install this version.

        2. With peered execution clients, set ``evnode_proxy_local_filters``.

        3. Run ``repair``. This playbook never starts a migration, so it is safe on
        a chain that was rolled back.

        4. Run ``preflight``.

        5. With peered execution clients, point nginx at ``127.0.0.1:9311``.

        6. In AWX, load ``awx/controller.yml`` again.

        7. Check your scripts against the entries that begin with "Corrected result",
        which can change what scripts see.


        ``docs/operate/upgrade-collection.md`` has all steps.'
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
        WebSockets. ``docs/design/clients.md`` describes every backend.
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


        1. Install this version.

        2. Run ``repair``. It updates the services, and reloads each client proxy
        once, which closes WebSockets.

        3. If you have run ``adopt`` with Docker, run ``adopt`` again. Then send a
        transaction to each full node on that host.

        4. If you use the example ``keepalived.conf``, update your copy.

        5. Load the alert rules and the dashboard again. In AWX, also load ``awx/controller.yml``
        again.

        6. If you have copied ``ssh_args`` from the manual, add ``-C`` to it.

        7. Check your scripts against the entries that begin with "Corrected result",
        which can change what scripts see.


        ``docs/operate/upgrade-collection.md`` has all steps.'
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
