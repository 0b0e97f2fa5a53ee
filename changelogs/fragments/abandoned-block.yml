---
minor_changes:
  - "``status`` recognizes a former leader whose reth has a block that the cluster has replaced. ``restart``, ``lead``,
    ``drill`` and self-repair remove that block with ``reth stage unwind``, so the member needs no rebuild."
  - In the generated alert rules, ``EvnodeDaIncludedFrozen`` has the severity ``info`` if no member prunes.
