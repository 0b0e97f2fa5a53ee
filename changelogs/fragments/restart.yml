---
minor_changes:
  - Add ``evnode_restart``, which restarts all or some members even if nothing has changed.
  - Add the ``rebuild`` playbook, which moves the data of the member in ``evnode_rebuild`` aside and syncs it again.
  - The ``restart`` playbook lists each restart with its reason, starts stopped members first, and does not wait for members
    that need no restart.
  - The ``restart`` and ``lead`` playbooks work with members down if a quorum remains during each restart.
bugfixes:
  - The ``restart``, ``lead`` and ``drill`` playbooks, and the ``finalize`` stage on its own, refuse an inventory that differs
    from the Raft membership. ``restart`` used to take the cluster below its quorum if a lost member had been removed from it.
  - The downtime that ``restart`` reports covers the whole run. It used to omit restarts before the Raft timeouts were shortened.
