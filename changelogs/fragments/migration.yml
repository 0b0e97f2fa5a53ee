---
minor_changes:
  - After a rollback, ``remove`` with ``evnode_uninstall=true`` also removes the proxy, the services and the
    collection's accounts from the sequencer's host.
  - The plan lists the services, packages, accounts, firewall rules and ports, and how long clients will wait. It leaves
    out rows that do not apply.
  - A rollback prints its target and its expected downtime before it stops anything.
  - The examples of ``handover``, ``peer_id_info`` and ``rtt_info`` run as they are.
security_fixes:
  - The Raft firewall is installed before the cutover. The Raft ports were open until the end of the migration.
bugfixes:
  - The guard is started before the cutover. A run that ended before ``finalize`` left a cluster that could sign a
    height twice, and that did not replace a stalled leader.
  - A migration no longer restarts the leader's watch service, which held clients a second time.
  - A leader that differs only in the Raft timeouts and peers that the collection sets, as after every migration, is no
    longer reported as ``restart-pending``.
  - With self-repair, a frozen DA-included height asks for the operator only after ten minutes.
  - The HTML report no longer shows how many blocks a member is behind. It compared heights from different moments.
