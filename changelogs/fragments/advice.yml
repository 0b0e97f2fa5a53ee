---
minor_changes:
  - >-
    A refused rollback prints the command of one that loses no block, if there is one.
    It no longer suggests ``evnode_rollback_trust`` for a member that is down.
  - A printed command names what must happen first, such as the end of a halt or the return of a host.
  - A forced rollback saves the transactions of the blocks that it removes from reth, and prints their heights.
  - "``da_info`` has the option ``inclusion_timeout``."
bugfixes:
  - >-
    Corrected result - **a rollback to a member that had missed an earlier rollback could start a second sequencer,** and a refusal recommended it.
    Such a rollback is now refused. A forced one is refused if a reachable host knows of another signer.
  - >-
    Corrected result - **a rollback could lose blocks if a blank host and a lost one formed a quorum.** It now has to be forced.
  - >-
    Corrected result - **a rollback could remove committed blocks from reth,** and reported only one. It now aborts, unless it is forced.
  - The catch-up before a rollback stopped the chain if the quorum needed the target.
  - >-
    After a failed catch-up, the other members still started the handover, and ``repair`` reported a split brain and advised to delete
    data. The target now rejoins the cluster, and ``repair`` rejoins it after an interruption.
  - >-
    Corrected result - a member with a new address could not rejoin. ``status`` now reports ``address-changed``, and ``migrate`` creates
    the new cluster.
  - Corrected result - a host with a full disk or without Python was reported as lost. The message now has the cause.
  - Corrected result - a rollback did not report that it had left the DA-included height frozen, unless the freeze was minutes old.
  - A member's Raft port was open for up to 30 s after a rebuild.
  - A failure on one host did not end the stage on the others in the installation of execution clients, in ``resume`` and in ``backup``.
  - With HAProxy 2.2, a refused WebSocket upgrade at port 9311 sent later calls on that connection to the WebSocket port. Run ``repair``.
