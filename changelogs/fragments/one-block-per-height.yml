---
minor_changes:
  - The guard flushes each member's block store after every block, so that a power loss of all members loses no committed
    block. ``status`` reports a failed flush (``store-flush``). Run ``migrate`` to install this; it restarts no node.
  - A member whose node keeps crashing is restarted with a growing delay of up to 30 s, and systemd no longer gives up
    after 50 starts.
  - The guard and the watch service prefer a member that is stable and in sync when they transfer leadership. If
    ``evnode_watch_port`` is set, open it between the members for the new endpoint ``/in-sync``.
  - The ``status`` playbook reports a crash loop (``crash-loop``), and committed blocks that no block store has
    (``blocks-stranded``).
  - Preflight warns about a block time below 0.5 s (``short-block-time``), and about an application that keeps its data
    outside the block store's directory (``application-data-elsewhere``).
  - The alert ``EvnodeSecondBlock`` has the severity ``page``, and also fires if the guard was too late.
bugfixes:
  - The guard let a member with missing blocks lead after eight interventions, or if its RPC port did not respond, and that
    member signed existing heights again. The guard now keeps it from producing blocks, even if that stops the chain. It
    also kills a leader that has repeated a height.
  - A rollback could sign heights again that only the Raft logs had, and stopped the chain for 60 s if a member kept
    crashing. It is now refused in both cases before it stops anything. ``evnode_rollback_trust`` overrides this, and
    the run prints the heights at risk.
