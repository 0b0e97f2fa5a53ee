---
# The whole migration of the default layout under traffic, and the runs that can follow it.
verifier:
  name: testinfra
  directory: .
