---
minor_changes:
  - >-
    Large execution data can be backed up and copied without reflinks. ``evnode_copy_max_stop`` allows a longer stop of a follower,
    and ``evnode_copy_accept_downtime`` confirms one that halts the chain. Time and disk space are checked before the first pass.
  - >-
    A follower that is stopped for a copy starts again by itself if blocks stop. A rollback or an outage recovery aborts the copy.
  - The DA checks and a restore use the node's ``HTTPS_PROXY``, ``HTTP_PROXY`` and ``NO_PROXY``.
bugfixes:
  - A checkpoint needs the space of a changing file once instead of twice.
