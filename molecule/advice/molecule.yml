---
# An operator meets faults and interrupted runs, and does only what the output says.
verifier:
  name: testinfra
  directory: .
