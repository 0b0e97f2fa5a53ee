---
bugfixes:
  - >-
    ``status``, ``verify`` and the checks before a restart, leadership transfer, backup, rebuild or drill now agree on whether a
    member is in sync. ``status`` reports a member that lacks Raft log entries (``raft-log-behind``), and no longer counts it
    towards the fault tolerance. ``verify`` fails for it, and for a silent Raft port. All of them reject a crash loop and an
    execution client that syncs from peers.
  - A geth that is only indexing transactions is no longer reported as syncing from peers.
minor_changes:
  - Runs need fewer module calls. A run without tags that finds nothing to change takes no run lock, and only verifies the cluster.
  - The results of discovery and of the health check contain the configuration, so ``-v`` no longer shows them.
