---
minor_changes:
  - A member counts as in sync if it is at most five blocks behind, or 5 s of blocks if that is more.
    It still needs the whole Raft log.
  - A new cluster with a block time below 1 s gets a larger ``raft.trailing_logs``.
    Existing clusters keep their value.
  - The preflight check ``slow-replication`` warns if RTT and disks cannot sustain the block time,
    and prints the rate to expect.
  - "With systemd 253 or later, members no longer log the harmless line ``Rollback failed: tx closed``."
bugfixes:
  - A member's node now restarts after a SIGTERM from outside systemd. Run ``migrate`` to update the units
    of an existing cluster, which restarts no node.
