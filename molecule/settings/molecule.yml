---
# Wrong settings, a leader's self-repair, a killed controller, and a DA node for each member.
verifier:
  name: testinfra
  directory: .
