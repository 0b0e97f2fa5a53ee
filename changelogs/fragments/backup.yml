---
minor_changes:
  - The new playbook and tag ``backup`` writes a consistent backup on a follower, without downtime. AWX has a job template for it,
    and gets the backup's location as the artifact ``evnode_last_backup``.
  - The new playbook and tag ``restore`` turns a blank host into the single sequencer, from a backup or from a member's home. The
    node first catches up as a full node, and produces blocks only after the operator has confirmed its height.
  - Preflight reports a restored member's home as ``restored-home``.
bugfixes:
  - An archive of a member's home lacked ``evnode.yaml``. Members now keep a copy as ``config/evnode.yaml.backup``. Existing
    clusters get it in their next run without tags.
  - The search for processes that have the block store open no longer fails if a process exits meanwhile.
known_issues:
  - On every member, including those of existing clusters, a backup job that saves only ``config`` and ``data`` succeeds but
    contains no blocks, because ``data`` is a symbolic link. Add ``data.store`` to the job, or use the ``backup`` playbook.
    The plan and the summary of a migration now point this out, and so does the run that updates an existing cluster.
