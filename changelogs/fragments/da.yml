---
minor_changes:
  - Preflight tests each member's DA token, write permission, funds, network and start height at a Celestia node, without
    publishing anything. Other DA nodes are reported as unchecked.
  - The playbooks ``status`` and ``verify`` report whether blocks are published, whether each member could publish, and a frozen
    DA-included height. ``drill`` checks that publishing continues, ``restart`` refuses a DA token that does not work, and
    ``rollback`` warns about one.
  - New metrics ``evnode_ha_da_submitted_height``, ``evnode_ha_da_can_publish`` and ``evnode_ha_da_balance_utia``, and new alerts
    ``EvnodeDaNotPublishing``, ``EvnodeDaCannotPublish``, ``EvnodeDaFundsLow`` and ``EvnodeDaIncludedFrozen``. Members that serve
    metrics get the service ``evnode-da-<unit>``. The dashboard shows the new metrics.
  - The plan warns that a cutover or a failover can freeze a member's DA-included height.
bugfixes:
  - The alert ``EvnodeDaBacklog`` counts the blocks that the leader has not submitted. It used the highest DA-included height of all
    members, and fired permanently if those were frozen.
  - A ``ws://`` or ``wss://`` DA address without a port was left out of all checks.
known_issues:
  - ev-node can freeze a member's DA-included height at a restart or a failover. ``status`` reports it and prints the repair.
