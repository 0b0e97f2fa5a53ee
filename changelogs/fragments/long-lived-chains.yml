---
minor_changes:
  - The block store of a sequencer that has pruned blocks is copied by default. Preflight refuses
    ``evnode_seed=follow`` for it (``sequencer-pruned``), and warns if an execution client would need the pruned blocks
    (``client-history-pruned``).
  - With ``evnode_seed=copy``, the block store of a joiner whose node is stopped is replaced.
  - The plan and the ``disk-small`` check count the Raft log.
bugfixes:
  - The ``sync`` stage fails for a joiner that receives blocks only from the DA layer or holds a different history.
    Before, each cutover was aborted after some seconds of downtime.
  - The ``sync`` stage no longer waits indefinitely for a block that the joiner has already pruned.
  - The plan no longer shows downtime for a checkpoint if all joiners already follow the chain.
