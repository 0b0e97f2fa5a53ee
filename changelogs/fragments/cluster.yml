---
major_changes:
  - After a migration, only the cluster's configuration can find the block store. If a role, a package, a backup or an
    operator sets up the old sequencer again on a member, it cannot produce blocks, and ``migrate`` repairs the member.
  - A guard service on each member prevents a new leader from signing the failed leader's last height again, also if the
    node runs as root or has capabilities. The alerts ``EvnodeSecondBlock`` and ``EvnodeUnguarded`` report when it cannot.
    Run ``migrate`` to install or update the guard.
  - The Raft port accepts connections only from members. Set ``evnode_close_raft_ports`` to ``false`` to disable this.
  - A host restored from an old snapshot is reported, and no playbook acts on its state.
  - While a host is down, ``migrate`` starts stopped members if that cannot cause double-signing.
  - Several chains can share hosts, each with its own cluster and ``evnode_raft_port``.
minor_changes:
  - Failover starts as soon as the leader's process or host is gone, also directly after a migration.
  - A member retries its election if the first votes are lost, for example after another member has restarted. A new
    leader waits 350 ms instead of 175 ms for a busy follower. The next ``migrate`` run restarts the followers once to
    apply this.
  - A cluster's first leader restarts as soon as another member is the leader. Once the cluster has its final timeouts, its
    maximum restart delay is 10 s instead of 25 s.
  - A node that hangs during shutdown after losing its quorum is killed and restarted.
  - The ``verify`` and ``status`` playbooks report a member that can never start again with its data, and a member with
    orphaned blocks. An alert covers orphaned blocks too. ``status`` fails if block production has stopped.
  - The setting ``evnode_wiped`` rejects a running member, and the host in ``evnode_sequencer``. Every setting that names a
    member rejects one that is not in the inventory.
  - run_lock - Add ``state=absent``, which releases the lock.
bugfixes:
  - On hosts with a split ``/usr``, the first leader skipped the restart delay that prevents double-signing. Run ``migrate``
    to update the unit. If the delay cannot be applied, the node is now not started.
  - On an idle lazy chain or a stalled chain, the watch service no longer floods the nodes' logs with
    ``rejecting pre-vote request``.
  - A run that is refused because another run of the same name holds the run lock no longer releases that lock.
