---
# An EVM chain: its execution clients are installed, copied or synced, and a wallet uses it through failures.
verifier:
  name: testinfra
  directory: .
