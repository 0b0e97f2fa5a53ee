---
major_changes:
  - After a migration, only the cluster's configuration can find the block store. If a role, a package, a backup or an
    operator sets up the old sequencer again on a member, it cannot produce blocks, and a run without tags repairs the
    member.
  - The Raft port accepts connections only from members. Set ``evnode_close_raft_ports`` to ``false`` to disable this.
  - A host restored from an old snapshot is reported, and no command acts on its state. While a host is down, a run
    without tags starts stopped members if that cannot cause double-signing.
  - Several chains can share hosts, each with its own cluster and ``evnode_raft_port``.
  - A guard service on each member prevents a new leader from signing the failed leader's last height again. Two alerts
    report when the guard could not do so.
minor_changes:
  - Failover starts as soon as the leader's process or host is gone, also directly after a migration.
  - A member retries its election if the first votes are lost, for example after another member has restarted. A new
    leader waits 350 ms instead of 175 ms for a busy follower. The next run without tags restarts the followers once to
    apply this.
  - >-
    ``verify`` and ``status`` report a member that can never start again with its data, and the remedy.
  - >-
    ``evnode_wiped`` immediately rejects the host in ``evnode_sequencer``, and explains how to change the inventory.
  - A node that hangs during shutdown after losing its quorum is killed and restarted.
  - An unknown setting after ``-e`` fails the run in its first task, and the plan lists the settings that it has read.
    ``status`` fails if block production has stopped.
  - Preflight refuses a migration if the DA node accepts connections but does not respond.
  - >-
    ``verify``, ``status`` and an alert detect a member with orphaned blocks.
security_fixes:
  - Arguments, variables and paths of a running process can no longer inject settings into a unit that root loads.
