---
# Each stage in a separate run, seeded by a copy.
verifier:
  name: testinfra
  directory: .
