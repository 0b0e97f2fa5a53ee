---
# Five members lose the host in evnode_sequencer, and nobody edits the inventory.
verifier:
  name: testinfra
  directory: .
