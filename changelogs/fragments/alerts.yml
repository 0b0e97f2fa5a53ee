---
minor_changes:
  - The metrics ``evnode_ha_memory_anonymous_bytes`` and ``evnode_ha_memory_available_bytes``, the dashboard and the alert
    ``EvnodeMemoryLow`` show a node's memory before it runs out.
  - The alert ``EvnodePortClosed`` reports a closed port between two members.
bugfixes:
  - Alerts notice faults that come and go. A member in a crash loop raises ``EvnodeMemberDown``, and counts as failed for
    ``EvnodeNoMargin`` and ``EvnodeNoQuorum``. Most tickets fire a minute later than before, and most alerts resolve a minute
    later. Pages are not delayed. Reload Prometheus after the next run has written the rules.
  - Metrics keep the label ``chain_id`` while the node is down.
