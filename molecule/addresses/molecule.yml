---
# Chains whose listeners are all bound to one address: the host's private address, or loopback.
verifier:
  name: testinfra
  directory: .
