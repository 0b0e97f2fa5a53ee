---
minor_changes:
  - New example ``monitoring/haproxy-sticky.cfg``, a sticky load balancer in front of the members' client proxies.
  - >-
    ``monitoring/haproxy.cfg`` and the manual's nginx block now fit an EVM chain as they are. The first serves ports 8545 and 8546.
    The second uses port 9311, and no longer closes a WebSocket after 60 s without a message.
bugfixes:
  - >-
    **With the example** ``monitoring/keepalived.conf``, **the floating address stayed on a member that was cut off**, so all its
    clients got status 503. The example now checks ``/evnode-proxy-health``. Install ``curl``, update your copy, and delete the
    drop-in for ``keepalived.service`` that the old example described.
  - >-
    ``monitoring/haproxy.cfg`` promised status 503 during a leader change, but also closes open requests without a status. Its comment
    now says that such a request may have been accepted.
