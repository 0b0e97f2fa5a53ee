---
bugfixes:
  - With peered execution clients, the proxy could send requests to the leader before the last one, for 30 s after a leader change.
    That client may have an abandoned block, so it gave outdated answers and could lose a transaction.
