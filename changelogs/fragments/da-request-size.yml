---
bugfixes:
  - DA polling is not turned on if a proxy in front of the DA node refuses large requests, as nginx does by default,
    because a backlog over the limit was never published. ``preflight`` and ``restart`` test this, and warn with
    ``da-request-size``. A member that already polls keeps polling, so run ``preflight`` on a cluster that 1.2.0 has
    migrated or restarted. ``restart`` turns polling on only if the test passes.
  - A ``da.address`` with ``?token=`` and no ``da.auth_token`` works again, without DA polling. If a DA node rejects the
    user name that selects polling, the remedy names ``evnode_da_polling``.
known_issues:
  - With DA polling, each ``da.address`` must lead to one DA node. Behind a load balancer, followers stop reading the DA layer.
