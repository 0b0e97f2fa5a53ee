---
minor_changes:
  - Self-repair restarts a member's node before it runs out of memory. Run ``repair`` to update the services.
  - "``status`` has the notice ``memory-low``."
bugfixes:
  - >-
    ``status`` stayed ``healthy`` after a DA node had lost its history, and self-repair restarted members for it.
    The cluster is now ``degraded``, with the reason ``da-history-lost``.
