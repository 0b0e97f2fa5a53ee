---
minor_changes:
  - The manual has a walkthrough from a Compose stack with reth to a cluster. Its task pages are numbered procedures, and their rare cases are in the reference.
  - The manual explains what a high RTT between members costs, and defines "published", "abandoned block" and "orphaned block".
  - The example inventory marks the lines to set, among them the execution client's unit, and sets ``evnode_copy_port``. Existing inventories need no change.
