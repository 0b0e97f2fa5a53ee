---
release_summary: |-
  Clients can keep their address and their transactions through a migration, a restart or a rollback. The cluster survives a power loss
  of all members and a wrong setting, and can be backed up and restored. The changes below are those since the first release that was named 1.0.0.

  To upgrade:

  1. Install this version.
  2. Run ``migrate`` to update the members.
  3. Do the steps for your release in ``docs/operate/upgrade-collection.md``.
major_changes:
  - With ``evnode_client_proxy``, clients reach the leader at the existing port of any member, and their requests wait during a leader change.
  - A guard service on each member keeps a new leader from signing a height again, and flushes the block store after every block.
  - New playbooks are ``backup``, ``restore``, ``maintenance``, ``resume``, ``rebuild`` and ``rotate``.
  - A configuration change is validated by the binary, tested on one member, and reverted if a member does not come back.
  - The chain is ``healthy``, ``degraded`` or ``down``. ``status``, the end of every run, the report and the AWX artifacts show the state,
    its reasons and the remaining fault tolerance.
  - Preflight, ``status``, metrics and alerts cover the DA layer, including each member's Celestia token and funds.
  - The ``adopt`` playbook moves the execution client out of its container together with the node, and supports Podman.
  - An old unit or configuration that reappears on a member cannot produce blocks. A host restored from an old snapshot is reported.
minor_changes:
  - A migration makes the execution clients of an EVM chain peers of each other, so that pending transactions survive a failover. On an
    existing cluster, set ``evnode_execution_peering`` to true and run ``restart``.
  - Large execution data can be backed up and copied without reflinks. ``evnode_copy_max_stop`` allows a longer stop of a follower, and
    ``evnode_copy_accept_downtime`` confirms one that halts the chain. Time and disk space are checked first.
  - Failover starts as soon as the leader's process or host is gone. A node that hangs during shutdown is killed, and one that keeps
    crashing is restarted with a delay of up to 30 s.
  - The playbooks ``restart`` and ``lead`` work with members down if a quorum remains. ``migrate`` starts stopped members while a host is down.
  - The setting ``evnode_restart`` restarts members even if nothing has changed.
  - The setting ``evnode_environment`` sets environment variables. DA, log and instrumentation settings may differ between members.
  - With ``evnode_repair_da``, ``restart`` and ``rollback`` repair a frozen DA-included height.
  - With ``evnode_monitoring_dir``, runs write a Prometheus scrape job and alert rules that fit the chain. Every alert has a runbook.
  - With ``evnode_status_file``, ``status`` writes the health as JSON. With ``evnode_fail_on_degraded``, it fails on a degraded chain.
  - The ``status`` playbook shows versions, pending restarts, leader changes, a failed node's last error, and missing protections.
  - The ``plan`` playbook includes preflight, and covers membership changes, configuration changes and manual edits. With ``--check``,
    ``restart`` and ``rollback`` list their steps and the expected downtime.
  - A rolling upgrade is reverted if the guard cannot read the new binary's Raft log. ``evnode_allow_unguarded`` overrides this.
  - Preflight finds more problems, such as missing tools, a filtered copy port, an untested ev-node version, a block time below 0.5 s,
    and secrets that exist only at run time.
  - More setups work. These are several chains on the same hosts, SELinux in permissive mode, a node that listens only on its private address,
    an HTTP proxy for
    the DA node, pruned execution clients, clients without the ``web3`` API, and a genesis of up to 32 MiB.
  - A run that finds nothing to change is faster, and takes no run lock.
  - run_lock - Add the option ``urgent``, and ``state=absent``, which releases the lock.
  - secret_files - Add ``root_paths``, which limits the files that are read or changed as root.
breaking_changes:
  - A backup job that saves only ``config`` and ``data`` succeeds but contains no blocks, because ``data`` is a symbolic link on every member.
    Add ``data.store`` to the job, or use the ``backup`` playbook.
  - The guard stops the chain rather than let a member with missing blocks lead.
  - A rollback is refused if it would sign committed heights again, or if a member keeps crashing. ``evnode_rollback_trust`` overrides this.
  - A rollback keeps ``evnode_config_overrides``, such as a rotated DA token, instead of restoring the values from before the migration.
  - Runs fail if the chain is down at their end, or if two nodes produce blocks. A degraded chain still gives exit code 0.
  - Invalid overrides, changes of the DA namespaces or of ports that the collection uses, and unknown settings after ``-e`` are refused.
  - The block store of a pruned sequencer is copied by default, which stops it once more.
  - If you set ``evnode_watch_port``, open it between the members.
  - Approve a pending migration or ``adopt`` plan again, because its fingerprint has changed.
  - Messages and task names have changed, so update scripts that match them. Check IDs, tags, JSON keys, alerts and metrics keep their names.
security_fixes:
  - The Raft port accepts connections only from members, and there only from root and the accounts of the node and its services.
    ``evnode_close_raft_ports=false`` disables this. The watch service gets a system account for it.
  - The node's service account can no longer make root run its binary, load its unit settings, or read or write files of its choice.
  - A changed backup can no longer make ``restore`` write outside the node home, replace the node's binary or load code into it.
    ``backup`` prints a checksum, which ``restore`` verifies if it is given in ``evnode_restore_sha256``. Always set it with a KMS signer.
    Without it, you have to confirm variables that load code, a privileged group, and a binary with the name of an installed command.
  - A container can no longer add flags, variables or host paths to the unit that ``adopt`` writes, or get a file that it could not read.
    The port forwards admit only the networks of the adopted containers. A process in a chroot is refused.
  - A backup without secrets leaves out secret files with custom names in a data directory, and masks the paths of URLs.
  - Values from Ansible Vault stay out of command lines and ``--diff``. A running node keeps its command line until its next restart.
  - The checksum of the sequencer's binary is verified before it is installed on a new member.
  - Crafted JSON, Raft logs, binaries and container images can no longer exhaust memory, time or disk space.
bugfixes:
  - A member could sign existing heights again if it was elected while it lacked blocks, or, on hosts with a split ``/usr``, if it was the
    cluster's first leader and restarted.
  - On a file system that ignores flushes, or after a failed flush, a backup or a copy could miss the node's last writes. Such a backup cannot be restored.
  - A rolling restart and the checkpoint of a copy no longer lose accepted transactions.
  - Cutover and rollback no longer abort with "changed on disk" with systemd 255 or later, as on Debian 13.
  - The playbooks ``restart``, ``lead`` and ``drill`` refuse an inventory that differs from the Raft membership. ``restart`` could take such a
    cluster below its quorum.
  - A member that lacks Raft log entries or keeps crashing no longer counts as in sync.
  - A rollback with an unreachable member no longer fails for lack of its peer ID, or because a host in the inventory is blank.
  - The ``sync`` stage fails for a joiner that has another history or gets blocks only from the DA layer, instead of letting the cutover abort.
  - The example for HAProxy sent requests to followers after each reload. Update your copy of it.
  - Alerts no longer fire on a healthy chain with fast blocks, and ``EvnodeDaBacklog`` counts only unsubmitted blocks. Load the rules again.
  - An upgrade of the collection restarts the services one member at a time, and leaves masked services alone.
  - A failed run releases its run lock, and never that of another run.
  - The playbooks ``plan`` and ``preflight`` no longer change the Raft firewall.
  - Removing an override restores the original value, whichever host is in ``evnode_sequencer``.
  - A sequencer without ``--home`` can be migrated under any binary name, and one that runs as root can be copied.
  - An archive of a member's home contains its configuration, as ``config/evnode.yaml.backup``.
  - A restore tests the passphrase before it changes anything, and accepts read-only files and extra files outside the chain data.
  - adopt - Secrets in a tmpfs, changing ports, a client's log files and IPC socket, and the options of a Compose project are handled.
known_issues:
  - ev-node can freeze a member's DA-included height at a restart or a failover. ``status`` reports it and prints the repair.
    ``docs/start/limits.md`` has the other limits.
