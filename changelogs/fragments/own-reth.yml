---
minor_changes:
  - >-
    **Self-repair now removes an abandoned block from a reth that you have installed**, usually that of the first sequencer, if
    ``evnode_execution_service`` names its unit. It stops and starts that unit, and needs no execution client peering for it. If your
    inventory has both this setting and ``evnode_self_repair``, the next ``repair`` or ``migrate`` turns this on. To withdraw the permission, remove
    ``evnode_execution_service`` and run ``migrate``. The plan of a migration suggests the setting.
  - >-
    Preflight warns about a reth that keeps its newest blocks only in memory (``execution-in-memory``), which is its default. Set
    ``--engine.persistence-threshold 0 --engine.memory-block-buffer-target 0``. This check and ``execution-rollback`` cover every
    member's reth, also one that you have installed.
bugfixes:
  - The plan's "Ports to open" lists the P2P port of the execution clients if they become peers.
  - >-
    On an EVM chain, ``backup``, ``rebuild`` and the rotation of the JWT secret were refused without ``evnode_execution_service``.
    They now find the client's unit as the migration does.
  - >-
    If ``restart``, ``lead`` or ``drill`` removes an abandoned block, it prints a warning with the block and the member. The report lists
    it too, in JSON as ``repairs``.
