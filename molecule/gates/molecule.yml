---
# Cutovers that must fail. Each ends with the single sequencer producing blocks, and reports the reason.
verifier:
  name: testinfra
  directory: .
