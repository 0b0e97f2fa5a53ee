---
major_changes:
  - >-
    With ``evnode_self_repair``, a member whose DA-included height is frozen restarts its node, and a leader that is
    frozen or cannot publish transfers leadership. It is off by default, and on in the example inventory.
