---
bugfixes:
  - A rollback with an unreachable member no longer fails for lack of that member's peer ID if the cluster was not finalized,
    or if a former joiner becomes the single sequencer.
  - Such a rollback also no longer fails because a host in the inventory is blank, and only warns if it cannot update the
    configuration.
