---
# Five members: copies of large execution data, operations with a member down, and interrupted copies.
verifier:
  name: testinfra
  directory: .
