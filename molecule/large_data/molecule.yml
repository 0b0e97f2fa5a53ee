---
# Back up and rebuild members whose execution client has one large file, and interrupt the long stop.
verifier:
  name: testinfra
  directory: .
