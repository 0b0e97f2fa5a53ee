---
# An EVM chain whose execution clients become peers.
verifier:
  name: testinfra
  directory: .
