---
minor_changes:
  - >-
    New setting ``evnode_proxy_local_filters``, off by default and on in the example inventory. With peered execution clients, the
    member that a client calls serves its filters, WebSockets and ``admin_nodeInfo``, so they survive a leader change. A load balancer
    must then be sticky.
  - >-
    On an EVM chain, ``127.0.0.1:9311`` also leads to the WebSocket port. With peered execution clients, point nginx at that address,
    or it bypasses the proxy.
  - The module ``handover`` has the options ``planned`` and ``client_unit``, and its receipt can have ``abandoned_block``.
  - Preflight warns about geth as the execution client (``execution-geth``), because it fails the soak test.
bugfixes:
  - >-
    **A rollback could stop an EVM chain**, if the target's reth was executing a block when the cluster ended. The hosts now remove that
    block, also on the full nodes and after an aborted cutover. If that fails on the target, a planned rollback aborts.
  - Corrected result - ``status`` reports ``abandoned-block`` for a single sequencer or a full node too.
  - >-
    **With peered execution clients, a member that was cut off accepted transactions for 30 s**, lost them, and served receipts of an
    abandoned block. Its proxy now holds requests, closes WebSockets and fails ``/evnode-proxy-health`` within 3 s.
  - >-
    Corrected result - ``/leader`` answers 503 while the member's execution client is down or behind its node, and after a restart of
    that client until the next block. Wallets got used nonces from such a client, and lost their transactions.
  - The playbook ``resume`` removes an abandoned block from a member that it starts, instead of failing.
  - A request to a former leader's frozen execution client gets an error within 30 s, instead of hanging for ten minutes.
  - >-
    Corrected result - with peered execution clients, the proxy ignored a loopback port in ``evnode_proxy_ports``. It now takes that
    port, which needs TCP port 9311 open between the members.
  - Corrected result - for a member with a frozen execution client, ``status`` reports ``execution-silent`` instead of ``follower-lags``.
