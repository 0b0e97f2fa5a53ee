---
minor_changes:
  - Self-repair restarts a member's node before it runs out of memory. Run ``repair`` to update the services.
  - "``status`` has the notice ``memory-low``."
