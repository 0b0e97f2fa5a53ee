---
minor_changes:
  - >-
    ``status`` and ``repair`` wait only once for a host that drops packets, so ``repair`` restarts a stopped chain sooner.
    The checkout's ``ansible.cfg`` no longer sets ``retries``, like the one in the manual.
