---
# Power losses that discard unflushed data, a frozen follower, and a member in a crash loop.
verifier:
  name: testinfra
  directory: .
