---
bugfixes:
  - >-
    A member that had been sent a Raft snapshot could pass the guard and sign existing heights again. The guard, the
    rollback, outage recovery and ``status`` now read snapshots too. Run ``migrate`` to update the guard.
  - The guard let a new leader produce blocks unchecked if neither its RPC port nor its Raft port responded in time.
  - The guard no longer kills a leader that has every block because of one slow response.
  - The guard kills a node that hangs with its RPC port open and its Raft port silent.
  - After an outage, the watch service tolerated a stalled leader for longer than that outage.
  - The procedure for overruling the guard quoted the log line that forbids it.
minor_changes:
  - >-
    A duty of a service continues after an unexpected error. ``status`` reports it as ``service-duties``, and so do the
    metric ``evnode_ha_service_failed_duties`` and the alert ``EvnodeServiceError``.
  - The guard uses less CPU time per block.
