---
# An EVM chain whose execution clients are installed, copied or synced, and become peers.
verifier:
  name: testinfra
  directory: .
