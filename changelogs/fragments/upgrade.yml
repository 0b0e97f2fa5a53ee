---
minor_changes:
  - In every rolling upgrade, an upgraded follower leads before the old leader is upgraded. Members keep their last good
    binary until all have the new one, and a failed run prints the command that returns to it.
  - The guard reports a leader that does not wait one block time before its first block (``guard-margin``).
bugfixes:
  - An upgrade noticed a new format of Raft entries only at the last member, and then refused the previous binary.
  - DA polling follows the binary that a member will run. An upgrade from ev-node 1.1.1 left it off, which froze the
    DA-included heights, and a downgrade left it on.
  - An upgrade no longer deletes the operator's own files whose names begin with ``<binary>.before``.
  - A second failed upgrade no longer deletes the last good binary.
  - The setting ``evnode_program_sha256`` is also checked for a file on the controller.
  - A rollback refuses unequal binaries before it transfers leadership. It also refuses a target with an orphaned block,
    unless it is forced, block production has stopped, or all members have one.
