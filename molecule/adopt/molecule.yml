---
# A sequencer in a container or a terminal moves into a unit, into a cluster, and back.
verifier:
  name: testinfra
  directory: .
