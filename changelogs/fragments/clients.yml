---
minor_changes:
  - The new setting ``evnode_client_proxy`` lets clients reach the leader at the existing port of any member, and holds their
    requests during a leader change. The new stage ``clients`` applies it.
  - A migration makes the execution clients of an EVM chain peers of each other. For an existing cluster, set
    ``evnode_execution_peering`` to true and run ``restart``.
  - With ``evnode_watch_port``, ``/leader`` is served before the cutover. A new leader answers 200 only once its guard has checked it.
  - The playbooks ``status`` and ``drill`` check the client proxies and the peers of the execution clients.
bugfixes:
  - A rolling restart and the checkpoint of a copy drain the leader, and no longer lose accepted transactions.
  - A request for ``/leader`` or ``/metrics`` no longer makes a single sequencer log a panic.
  - The example for HAProxy sent requests to followers after each reload. Update your copy of it.
  - A joiner's reth keeps the ``[peers]`` settings of the sequencer's, including ``trusted_nodes_only``.
