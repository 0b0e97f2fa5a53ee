---
# The Compose projects of ev-toolbox become a cluster and return, with a wallet at their full node.
verifier:
  name: testinfra
  directory: .
