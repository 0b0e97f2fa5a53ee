---
# Sequencers with unusual setups or behaviour. Each migration follows its plan, or reports accurately why it cannot.
verifier:
  name: testinfra
  directory: .
