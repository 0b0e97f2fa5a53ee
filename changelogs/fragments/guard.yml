---
bugfixes:
  - The guard now also stops a lagging member that received Raft entries during its start and was then elected. It took
    that member for a follower that would catch up first, and the member signed existing heights again. Run ``migrate``
    to update the guard.
