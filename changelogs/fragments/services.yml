---
minor_changes:
  - The watch service, the guard and the DA monitor report their version in their first log line, in ``status`` and in the new
    metric ``evnode_ha_service_info``. They log with journal priorities, and systemd's watchdog restarts them if they hang.
  - A guard that cannot read the node's Raft log makes ``status`` and ``verify`` report the cluster as degraded (``guard-raft-log``).
    It also sets the new metric ``evnode_ha_guard_raft_log_readable`` to 0, and the new alert ``EvnodeGuardCannotReadLog`` fires.
  - A rolling upgrade restores the old binary and stops at the first member whose guard cannot read the Raft log of the new one.
    The new setting ``evnode_allow_unguarded`` overrides this.
bugfixes:
  - An upgrade of the collection stopped the guard on all members at once, even if its code had not changed, and erased the record
    of its interventions. Each service now contains only the code that it uses, and services restart one member at a time.
  - A masked service of the collection was unmasked and started by the next run.
