---
minor_changes:
  - The manual has an index, two diagrams, a complete table of ports, a summary of what is installed, and a comparison with ev-node's migration guide.
bugfixes:
  - The steps for upgrading the collection and for starting stopped members warn that ``migrate`` starts a migration on a chain that was rolled back.
  - The manual states that replacing one of three pruning members interrupts block production.
known_issues:
  - With geth on a busy host, ev-node can stall for 10 s or exit with ``failed to get block at height``, also as a single sequencer.
