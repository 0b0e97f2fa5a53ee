---
# Migration and rollback of a sequencer whose unit starts a script.
verifier:
  name: testinfra
  directory: .
