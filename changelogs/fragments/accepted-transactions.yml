---
bugfixes:
  - >-
    **A new or replaced host lost the transactions that it accepted before it had its proxy.** With ``evnode_client_proxy``, it now
    refuses clients until then, also between ``prepare`` and the cutover. So does a restored node until it produces blocks. Without the
    proxy, the plan of a replacement says to take the address out of service.
  - >-
    **With** ``node.max_pending_headers_and_data``, **a DA outage caused repeated elections, and lost transactions.** A leader at that
    limit now stays and keeps accepting, unless another member's DA node works. Without a watch port, that is unknown, and it stays.
  - >-
    Corrected result - at the limit ``node.max_pending_headers_and_data``, ``status`` reports ``production-paused`` instead of ``no-block``.
    A rollback has to be forced there, and runs transfer leadership only if that ends the pause.
  - A membership change transfers leadership away from a member that it removes, whose own clients lost transactions.
  - The playbook ``remove`` stops an execution client that the collection has installed before it removes the proxy.
