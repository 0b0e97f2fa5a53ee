---
# The service account is compromised on the sequencer and on one new member.
verifier:
  name: testinfra
  directory: .
