---
minor_changes:
  - >-
    With ``evnode_proxy_local_filters``, filter polls wait during a rollback or leadership transfer, and while the member's newest block
    is not committed. reth's log filter would skip the block that replaces it.
