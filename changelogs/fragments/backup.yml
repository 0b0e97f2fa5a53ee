---
minor_changes:
  - The new playbook and tag ``backup`` writes a consistent backup on a follower, without downtime.
bugfixes:
  - An archive of a member's home lacked ``evnode.yaml``. Members now keep a copy as ``config/evnode.yaml.backup``. Existing
    clusters get it in their next run without tags.
known_issues:
  - On every member, including those of existing clusters, a backup job that saves only ``config`` and ``data`` succeeds but
    contains no blocks, because ``data`` is a symbolic link. Add ``data.store`` to the job, or use the ``backup`` playbook.
    The plan and the summary of a migration now point this out.
