---
minor_changes:
  - >-
    ``status``, ``evnode_ha_proxy_serving`` and ``/evnode-proxy-health`` rest on a request that the application answers. Its log
    may show ``OPTIONS /`` from the user agent ``evnode-probe``.
  - >-
    ``status`` reports a closed port between two members as ``port-closed``, and so does the metric ``evnode_ha_port_reachable``.
  - With self-repair, a leader hands over if clients have got no answer for a minute.
  - node_status_info - the option ``reach`` tests the other members' ports, and the member's own proxy and application.
bugfixes:
  - >-
    ``/leader`` returns 200 only after a new leader's first block. A leader that stalled after its election accepted the held
    requests, and lost them.
  - While no block is produced, the guard kills a former leader that hangs in its shutdown after 3 s instead of 45 s.
  - >-
    Runs and self-repair no longer transfer leadership to a member that would have no quorum. ``lead`` and self-repair also refuse
    one that cannot serve clients.
  - Self-repair stops restarting a member whose DA-included height freezes again after each restart.
  - On a busy host, self-repair is less likely to transfer leadership in the middle of a block, which left an abandoned block
    in the former leader's execution client.
