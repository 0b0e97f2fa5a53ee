---
bugfixes:
  - >-
    The preview of a rollback reported the members in ``evnode_rollback_lost`` as missing from the inventory, and advised adding them
    again. In a later cluster, it also printed their Raft IDs instead of their names.
