---
# The client proxy, from before the cutover until after the rollback.
verifier:
  name: testinfra
  directory: .
