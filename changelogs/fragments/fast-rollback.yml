---
bugfixes:
  - A rollback or a membership change no longer aborts if only some members have the cluster's last block, which was common
    with 100 ms blocks.
  - The handover's limits no longer shrink with block times below 1 s. A joiner may be 3 s behind when the cutover begins,
    and must still have exactly the last block before the commit.
minor_changes:
  - The summary of a rollback includes the downtime of the leadership transfers before it.
