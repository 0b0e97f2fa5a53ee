---
# Maintenance, rebuild, replacement, backup and restore, with the installed collection.
verifier:
  name: testinfra
  directory: .
