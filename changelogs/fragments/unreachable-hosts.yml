---
bugfixes:
  - A membership change failed after its rollback if a removed host was unreachable, and left a single sequencer.
    It now creates the new cluster, and names that host.
  - A member that became unreachable at the start of ``halt`` kept the others from stopping. It now counts as having missed the halt.
  - A backup or a copy of the chain data no longer fails when it cannot mark the run lock on an unreachable member that has no part in it.
