---
minor_changes:
  - >-
    **Self-repair now removes an abandoned block from a reth that you have installed**, usually that of the first sequencer, if
    ``evnode_execution_service`` names its unit. It stops and starts that unit, and needs no execution client peering for it. If your
    inventory has both this setting and ``evnode_self_repair``, the next ``migrate`` turns this on. To withdraw the permission, remove
    ``evnode_execution_service`` and run ``migrate``. The plan of a migration suggests the setting.
