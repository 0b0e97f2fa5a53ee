---
bugfixes:
  - Corrected result - with ``evnode_approved_plan``, a membership change, a replacement or a changed setting on a cluster is refused
    unless the fingerprint is that of its own plan. Any value used to pass. The plan job now always sets the AWX artifact, and
    a plan on a cluster lists the new settings.
  - Corrected result - an old ``evnode_approved_plan`` no longer refuses ``rollback``, ``remove`` or another action on a single
    sequencer, or the rest of an approved membership change after its rollback.
