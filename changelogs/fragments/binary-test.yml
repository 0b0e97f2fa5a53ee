---
minor_changes:
  - Preflight, a rolling upgrade and ``resume`` test a binary that is new to the cluster in a sandbox. They refuse one with
    which the guard could not prevent double-signing, unless ``evnode_allow_unguarded`` is set, and warn about what could
    not be tested, as with most of an EVM node. See ``docs/reference/binary-test.md``.
