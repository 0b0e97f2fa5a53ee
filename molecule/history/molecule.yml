---
# An orphaned block in the store of one member, and the guard that prevents one.
verifier:
  name: testinfra
  directory: .
