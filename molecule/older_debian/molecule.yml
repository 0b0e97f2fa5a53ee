---
# Migration, leader failure and rollback on Debian 11 and 12.
verifier:
  name: testinfra
  directory: .
