---
minor_changes:
  - The client proxy can intercept a port that listens on loopback only, if ``evnode_proxy_ports`` names it. Open the proxy's
    own port (9311) between the members for that. Until such a port is named, ``status`` is ``degraded``.
  - The client proxy answers ``/evnode-proxy-health`` for load balancers. ``status`` and ``drill`` connect to the intercepted
    ports as a client does, and report a firewall's limit on connections per source.
  - The client proxy has a socket unit and an account of its own, and needs no capability. Clients wait while it restarts.
    To refuse clients, stop ``evnode-proxy-<unit>.socket``. Run ``migrate --tags clients`` to upgrade an existing proxy.
  - The client proxy holds a request for 28 s instead of 60 s, so that it answers before clients give up. It accepts headers
    of up to 63 kB, keeps idle connections for 620 s, and limits its connections and memory.
bugfixes:
  - Programs and containers on a member, such as nginx, and ports that a NAT rule redirects now reach the leader through the
    client proxy. Their transactions were accepted by a follower and never included, or their connections were reset.
  - A request that was on its way to the leader when that host failed could wait ten minutes for its error. It now gets one
    after 28 s at most.
  - A reload or restart of ``nftables.service`` no longer lets clients reach a follower.
  - A leader whose RPC is slow keeps its clients for up to 30 s, while Raft shows that it still leads.
  - HAProxy is installed although dpkg is locked for some minutes or an apt source is broken. Otherwise the run prints why.
security_fixes:
  - The client proxy no longer intercepts the address of another program on the same port, such as a gateway with a password,
    or a port whose unit has ``IPAddressDeny=``. ``status`` reports a port that has moved to other addresses.
  - The client proxy no longer serves its statistics at ``127.0.0.1:9311``, and appends the address of an outside client to
    that client's own ``X-Forwarded-For``.
