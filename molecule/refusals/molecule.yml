---
# Bad input: every problem is reported with its host and a remedy, and no host is changed.
verifier:
  name: testinfra
  directory: .
