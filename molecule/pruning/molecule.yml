---
# A real node that prunes its blocks.
verifier:
  name: testinfra
  directory: .
