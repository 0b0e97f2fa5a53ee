---
major_changes:
  - >-
    Members and joiners poll their DA node, and resume reading at a recorded position, so that their DA-included height
    no longer freezes under traffic. An existing cluster gets both with ``restart``. ``evnode_da_polling`` turns polling off.
minor_changes:
  - A frozen DA-included height is a notice instead of ``degraded``, unless the member prunes blocks.
  - A planned leadership transfer waits up to 8 s, until the new leader has had time to read the last DA submission.
  - The DA monitor runs on every member, also without ``evnode_watch_port``.
bugfixes:
  - >-
    ``evnode_repair_da`` could start reading too late, or before a header that was published twice, and then did not help.
  - A rollback warned of a frozen DA-included height that was catching up, and advised a setting when it was too late for it.
  - >-
    Messages and manual said that a frozen DA-included height stops the EVM ``finalized`` tag. It does not, and that tag
    does not show DA finality.
