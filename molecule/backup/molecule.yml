---
# Back up a cluster, lose every member, restore and migrate again.
verifier:
  name: testinfra
  directory: .
