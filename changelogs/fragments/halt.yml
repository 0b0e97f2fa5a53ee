---
minor_changes:
  - Corrected result - with a changed binary or chain file, ``resume`` refuses block stores that are known to differ, and prints
    how to let them catch up. A member that was behind used to execute old blocks by the new rules. ``evnode_resume_accept_lag``
    overrides this. A halt that 1.2.0 recorded resumes with a warning.
  - Corrected result - ``rebuild`` refuses a member whose binary no member in sync has.
  - The ``backup`` playbook works on a halted chain. ``restore`` produces no block below the halt's last one, unless
    ``evnode_restore_accept_fork`` contains ``halt``.
  - With ``evnode_copy_accept_downtime``, ``backup`` works while one of three members is down.
  - The ``halt`` playbook stops the leader first, so that the members stop after the same block, and prints the unpublished heights.
  - The health check has the notices ``binary-differs`` and ``stale-run-lock``.
bugfixes:
  - One member with a read-only disk no longer keeps ``halt`` from stopping the chain. It is stopped too, and counts as having
    missed the halt.
  - A member that is being rebuilt is halted, compared and upgraded with the others.
  - After a release has failed to start, ``resume`` returns to the previous binary although a halted member is unreachable.
  - The ``resume`` playbook keeps the previous binary until the guards have read the new leader's Raft entries.
  - A binary that was moved aside, or whose symbolic link was switched, counts as replaced. Self-repair used to start the new one.
  - After a long halt, self-repair and ``status`` give a follower time to read the DA heights that have passed.
