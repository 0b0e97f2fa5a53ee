---
minor_changes:
  - Self-repair restarts a member's node before it runs out of memory. Run ``repair`` to update the services.
  - "``status`` has the notice ``memory-low``."
  - >-
    ``disk-full`` covers the disks of the Raft log, the execution client and the services. The metric ``evnode_ha_disk_available_bytes``
    and the alert ``EvnodeDiskFilling`` warn a day ahead. Run ``repair``, and reload Prometheus.
  - A member's ``journal.jsonl`` is rotated at 4 MiB.
bugfixes:
  - A service that could not write its state looked healthy.
  - "``repair`` started a node whose disk was full, and could not start one if only the disk of its own records was."
  - >-
    ``status`` stayed ``healthy`` after a DA node had lost its history, and self-repair restarted members for it.
    The cluster is now ``degraded``, with the reason ``da-history-lost``.
