---
minor_changes:
  - Self-repair restarts a member's node before it runs out of memory. Run ``repair`` to update the services.
  - "``status`` has the notice ``memory-low``."
  - >-
    The metric ``evnode_ha_disk_available_bytes`` and the alert ``EvnodeDiskFilling`` warn a day before a disk is full. Run ``repair``, and reload Prometheus.
  - A member's ``journal.jsonl`` is rotated at 4 MiB.
  - >-
    ``restart -e evnode_execution_program=FILE`` upgrades reth or geth, also in an adopted image. It tests the binary first, and reverts a
    member that fails. The AWX template "evnode: upgrade" takes either URL, or both.
  - A rebuilt member gets the execution client's binary together with its data.
  - "``status`` has notices for an execution client that needs a restart, and for clients with different versions."
  - "``restart`` and ``repair`` start a stopped execution client that ``evnode_execution_service`` names."
bugfixes:
  - >-
    Corrected result - ``disk-full`` covered only the block store's disk. It now also covers those of the Raft log, the execution client
    and the services.
  - >-
    Corrected result - ``restart`` applied an edit of the execution client's unit, drop-ins or environment files to some members only, or
    to none, and reported success. It now restarts every client that has such an edit.
  - After ``adopt``, the manual's upgrade of the execution client had no effect, and the run did not say so.
  - Corrected result - a service that could not write its state looked healthy. It now reports a failed duty.
  - "``repair`` started a node whose disk was full, and could not start one if only the disk of its own records was."
  - >-
    Corrected result - ``status`` stayed ``healthy`` after a DA node had lost its history, and self-repair restarted members for it.
    The cluster is now ``degraded``, with the reason ``da-history-lost``.
