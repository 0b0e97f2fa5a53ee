---
# Every playbook with a real reth, under traffic.
verifier:
  name: testinfra
  directory: .
