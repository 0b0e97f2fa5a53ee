---
minor_changes:
  - >-
    The internal module ``member`` no longer accepts the states of ``member_binary``, ``member_files`` and ``member_firewall``.
    No playbook or role used them there.
