---
# What grows or breaks in months without an operator: memory, disks, clocks, paths and the history of the DA node.
verifier:
  name: testinfra
  directory: .
