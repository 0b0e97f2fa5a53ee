---
minor_changes:
  - The new playbook and tag ``repair`` starts stopped members and restores their files and services, also with a host down. It
    never starts a migration or changes the members. Use it instead of ``migrate`` in runbooks and scheduled jobs.
  - If the host in ``evnode_sequencer`` is unreachable or blank, ``backup``, ``restart``, ``lead``, ``maintenance``, ``repair`` and
    its own replacement use another member's records, and need no edit of the inventory.
  - A member whose host is blank counts as down for ``backup``, ``restart``, ``lead`` and ``maintenance``.
  - A rollback can name its target with ``evnode_rollback_to``, and lost members with ``evnode_rollback_lost``.
    ``evnode_rollback_trust`` can name any member. ``status`` reports ``inventory-outdated`` until the inventory is updated.
bugfixes:
  - An outage recovery no longer starts members that missed a forced rollback, if another host has recorded that rollback.
  - A rollback without a lost member now lets its target lead first, if the quorum allows it. Its DA-included height could freeze.
  - After a rollback to another member, a former sequencer host that returned made the chain look like an unfinished cluster.
  - A rollback that was interrupted while its target fetched blocks could not be repeated, and reported a possible split brain.
