---
# A few cases of `make chaos`, each with one fault at a critical moment.
verifier:
  name: testinfra
  directory: .
