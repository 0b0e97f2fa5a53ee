---
# Every playbook with a real reth, under traffic, and five members that lose two.
verifier:
  name: testinfra
  directory: .
