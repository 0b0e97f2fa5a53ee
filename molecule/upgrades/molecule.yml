---
# Releases that break the guard: an upgrade refuses them, or stops before the last member and can be undone.
verifier:
  name: testinfra
  directory: .
