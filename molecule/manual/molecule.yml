---
# The procedures of the manual, run from its pages on an EVM chain with the example inventory.
verifier:
  name: testinfra
  directory: .
