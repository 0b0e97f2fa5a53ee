---
# Wrong settings, a killed controller, and maintenance.
verifier:
  name: testinfra
  directory: .
