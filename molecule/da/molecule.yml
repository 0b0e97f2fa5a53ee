---
# A block of another history in the store of one member.
verifier:
  name: testinfra
  directory: .
