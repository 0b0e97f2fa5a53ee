---
# Power losses that discard unflushed data, and a member in a crash loop.
verifier:
  name: testinfra
  directory: .
