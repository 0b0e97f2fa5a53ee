---
# Five members, one of them down: configuration change, leadership transfer, and its return.
verifier:
  name: testinfra
  directory: .
