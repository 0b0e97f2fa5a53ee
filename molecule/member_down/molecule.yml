---
# Five members, one of them down: configuration change, leadership transfer and its return. Then a rebuild.
verifier:
  name: testinfra
  directory: .
