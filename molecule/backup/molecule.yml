---
# Backups of a running cluster: archives of a home, and the playbook.
verifier:
  name: testinfra
  directory: .
