---
release_summary: |-
  This release is for chains with 100 to 500 ms blocks, steady traffic, pruning, nginx or reth.

  **Upgrade soon:** with 1.1.0, a member can fork the chain after a Raft snapshot, and transactions from a program on a member can be lost.

  1. Install this version.
  2. Run ``migrate``.
  3. Run ``restart``.

  ``docs/operate/upgrade-collection.md`` has all steps.
major_changes:
  - Members and joiners poll their DA node, and resume reading at a recorded position, so that their DA-included height no longer
    freezes under traffic. An existing cluster gets both with ``restart``. ``evnode_da_polling`` turns polling off.
  - With ``evnode_self_repair``, a member whose DA-included height is frozen restarts its node, and a leader that is frozen or
    cannot publish transfers leadership. It is off by default, and on in the example inventory.
  - The new playbook ``halt`` stops the whole chain, for a hard fork, a breaking release or an exploit. ``resume`` with
    ``evnode_halt`` compares the members' binaries, optionally installs a new one, and starts the chain again.
minor_changes:
  - A duty of a service continues after an unexpected error. ``status`` reports it as ``service-duties``, and so do the metric
    ``evnode_ha_service_failed_duties`` and the alert ``EvnodeServiceError``.
  - The guard uses less CPU time per block.
  - The client proxy can intercept a port that listens on loopback only, if ``evnode_proxy_ports`` names it. Open the proxy's own
    port (9311) between the members for that. Until such a port is named, ``status`` is ``degraded``.
  - The client proxy answers ``/evnode-proxy-health`` for load balancers. ``status`` and ``drill`` connect to the intercepted ports
    as a client does, and report a firewall's limit on connections per source.
  - The client proxy has a socket unit and an account of its own, and needs no capability. Clients wait while it restarts. To refuse
    clients, stop ``evnode-proxy-<unit>.socket``. Run ``migrate --tags clients`` to upgrade an existing proxy.
  - The client proxy holds a request for 28 s instead of 60 s, so that it answers before clients give up. It accepts headers of up
    to 63 kB, keeps idle connections for 620 s, and limits its connections and memory.
  - A frozen DA-included height is a notice instead of ``degraded``, unless the member prunes blocks.
  - A planned leadership transfer waits up to 8 s, until the new leader has had time to read the last DA submission.
  - The DA monitor runs on every member, also without ``evnode_watch_port``.
  - >-
    ``status`` recognizes a former leader whose reth has a block that the cluster has replaced. ``restart``, ``lead``, ``drill`` and
    self-repair remove that block with ``reth stage unwind``, so the member needs no rebuild.
  - In the generated alert rules, ``EvnodeDaIncludedFrozen`` has the severity ``info`` if no member prunes.
  - The summary of a rollback includes the downtime of the leadership transfers before it.
  - A member counts as in sync if it is at most five blocks behind, or 5 s of blocks if that is more. It still needs the whole Raft
    log.
  - A new cluster with a block time below 1 s gets a larger ``raft.trailing_logs``. Existing clusters keep their value.
  - The preflight check ``slow-replication`` warns if RTT and disks cannot sustain the block time, and prints the rate to expect.
  - >-
    With systemd 253 or later, members no longer log the harmless line ``Rollback failed: tx closed``.
  - Members with needrestart get an exclusion for the node, the collection's units and the execution client. Run ``migrate`` to add
    it to an existing cluster.
  - Preflight refuses a Python without ``os.memfd_create`` (``python-incomplete``), which used to fail in the stage ``sync``.
  - The alert ``EvnodeProxyNotServing`` pages if a member's client proxy cannot deliver requests while the chain produces blocks.
  - Maintenance no longer pages. See the metric ``evnode_ha_maintenance`` and the alert ``EvnodeLongMaintenance``. Run ``migrate``
    to update the watch service.
  - The last line of a run lists why the chain is not healthy. With another stdout callback, it is also an Ansible warning.
  - A migration ends with a numbered list of what is left to do on this chain. The report has it too, in JSON as ``next_steps``.
security_fixes:
  - The client proxy no longer intercepts the address of another program on the same port, such as a gateway with a password, or a
    port whose unit has ``IPAddressDeny=``. ``status`` reports a port that has moved to other addresses.
  - The client proxy no longer serves its statistics at ``127.0.0.1:9311``, and appends the address of an outside client to that
    client's own ``X-Forwarded-For``.
  - Quoted log lines could contain a key from the DA address, or a value from the unit's ``EnvironmentFile=``. Every message now
    masks the unit's variables and secret flags, and shows only the host of a URL.
bugfixes:
  - A member that had been sent a Raft snapshot could pass the guard and sign existing heights again. The guard, the rollback,
    outage recovery and ``status`` now read snapshots too. Run ``migrate`` to update the guard.
  - The guard let a new leader produce blocks unchecked if neither its RPC port nor its Raft port responded in time.
  - The guard no longer kills a leader that has every block because of one slow response.
  - The guard kills a node that hangs with its RPC port open and its Raft port silent.
  - After an outage, the watch service tolerated a stalled leader for longer than that outage.
  - The procedure for overruling the guard quoted the log line that forbids it.
  - Programs and containers on a member, such as nginx, and ports that a NAT rule redirects now reach the leader through the client
    proxy. Their transactions were accepted by a follower and never included, or their connections were reset.
  - A request that was on its way to the leader when that host failed could wait ten minutes for its error. It now gets one after 28
    s at most.
  - A reload or restart of ``nftables.service`` no longer lets clients reach a follower.
  - A leader whose RPC is slow keeps its clients for up to 30 s, while Raft shows that it still leads.
  - HAProxy is installed although dpkg is locked for some minutes or an apt source is broken. Otherwise the run prints why.
  - >-
    ``evnode_repair_da`` could start reading too late, or before a header that was published twice, and then did not help.
  - A rollback warned of a frozen DA-included height that was catching up, and advised a setting when it was too late for it.
  - Messages and manual said that a frozen DA-included height stops the EVM ``finalized`` tag. It does not, and that tag does not
    show DA finality.
  - Once the members had pruned the blocks of the cutover, ``verify`` failed, and with it every run that includes this stage.
  - A member with a small ``pruning_keep_recent`` could fail at every start. Preflight and configuration changes now refuse such a
    value, and ``status`` reports it in an existing cluster (``pruning-too-short``). ev-node's default is not affected.
  - On a pruned chain, ``status`` advised a ``rebuild`` that could get no blocks from the other members. It now adds
    ``evnode_seed=copy``, and ``rebuild`` asks for that before it moves any data.
  - When a membership change removed the leader, the client proxy could send it held transactions after it had lost its quorum. They
    were accepted and never included.
  - A rollback or a membership change no longer aborts if only some members have the cluster's last block, which was common with 100
    ms blocks.
  - The handover's limits no longer shrink with block times below 1 s. A joiner may be 3 s behind when the cutover begins, and must
    still have exactly the last block before the commit.
  - A member's node now restarts after a SIGTERM from outside systemd. Run ``migrate`` to update the units of an existing cluster,
    which restarts no node.
  - Several chains can share one Prometheus. The generated scrape job is now named ``evnode-<chain ID>``. Its targets keep the label
    ``job="evnode"``, and get ``evnode_chain``. Existing scrape jobs keep working.
  - The alert ``EvnodeMemberDown`` also fires for a target that Prometheus has never reached.
  - The check ``automatic-upgrades`` named ``unattended-upgrades.service``, which starts no upgrade. It now names apt's timer.
  - A copy, a rebuild or a backup failed if a running database replaced its files, as reth does with every block, or truncated a
    sparse file.
  - A backup to a network share failed with ``Permission denied``. Members can now share one directory, and a share that does not
    keep owners and modes is refused.
  - >-
    ``status`` advised ``migrate`` for a member whose rebuild had failed, and ``rebuild`` without ``evnode_seed=copy`` on an EVM
    chain.
  - Preflight warns if reth runs with ``--engine.allow-unwind-canonical-header``, which makes it discard committed blocks.
  - A run that starts members while a host is unreachable now reports first that block production has resumed, and skips the
    preflight that had to fail. Its exit code is still 2. Remedies say if their command needs the missing host.
  - After a rollback, the generated scrape job lists only the sequencer.
  - A restore from a FUSE mount that reports no allocated blocks would have written files of zeros.
  - The copy of a block store or a container image counted as complete even if it could not be flushed to disk, and the flush could
    hang on an unrelated mount. It now flushes only the file systems of the copy, with a timeout. From Linux 5.8, a write error
    fails the copy.
  - After it has restarted a member that was away for long, a run waits up to ten minutes while that member catches up. It used to
    fail with ``follower-lags``.
  - The playbook ``resume`` could wait on the wrong port of a starting member, and then report that it had not rejoined the cluster.
  - For a node in a crash loop, ``status`` no longer adds ``da-unread`` or ``restart-pending`` with remedies that do not help.
  - Messages, plans and reports print whole commands on one line, however the run was started. They also repeat its SSH user, key
    and password options.
  - The report of a playbook such as ``rollback`` no longer shows ``migrate`` as the command of its run.
  - Preflight with ``--check`` no longer stops the port listener of another preflight run on the same host.
  - In rare cases, preflight reported an open Raft port as blocked, with the reason ``cannot be resolved``.
  - For a disk that it refuses (``slow-disk``), preflight no longer adds latency warnings about the other members.
known_issues:
  - EVM chains are tested with geth and reth 2.5.0, but not with ev-reth itself. ``docs/start/limits.md`` has the other limits.
