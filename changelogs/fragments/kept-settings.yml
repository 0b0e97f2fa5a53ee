---
bugfixes:
  - Corrected result - an unset ``evnode_client_proxy``, ``evnode_proxy_ports``, ``evnode_self_repair`` or ``evnode_watch_port``
    keeps its installed value, and a warning names the value that removes it. A run without its ``group_vars`` used to remove
    the proxy, so that followers lost transactions.
  - Corrected result - the health is ``degraded``, with the reason ``not-installed``, if the inventory asks for the client proxy,
    self-repair or a watch port that is absent, and that ``migrate`` could install.
