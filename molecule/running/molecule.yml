---
# Day-two operations on a running cluster: a rolling upgrade, and a lost machine.
verifier:
  name: testinfra
  directory: .
