---
# Member swap, maintenance, upgrade, halt, rebuild, backup and restore, with the installed collection.
verifier:
  name: testinfra
  directory: .
