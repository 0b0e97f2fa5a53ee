---
# An orphaned block in the store of one member.
verifier:
  name: testinfra
  directory: .
