---
minor_changes:
  - A run renews its lock on all members while it lives. If it loses the lock, or cannot renew it on a member for five minutes,
    it stops before its next change, but completes an automatic rollback or revert.
  - An unfinished rotation, upgrade or rollout of settings suspends self-repair until a run finishes or reverts it. That includes
    an upgrade of only some members with ``evnode_restart``.
  - The health check has the notices ``run-active`` and ``unfinished-change``, and the watch service has the metrics
    ``evnode_ha_repair_suspended`` and ``evnode_ha_run_lock_age_seconds``.
  - run_lock - add the states ``renewed``, ``begun``, ``finished`` and ``reverted``, and the option ``changes``.
bugfixes:
  - Corrected result - during a step that took over a minute, ``status`` reported a live run as interrupted, and a second run could
    take over its locks.
  - After Ctrl-C or the loss of the controller, self-repair stayed suspended until the next run, or for a day after a backup, while
    ``status`` could be silent about it. It now resumes ten minutes after the last renewal, and the output and ``status`` say so.
  - A backup of a halted chain kept ``resume`` from running. ``resume`` now aborts it.
