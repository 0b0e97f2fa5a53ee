---
bugfixes:
  - A missing or renamed Raft log no longer counts as a log without blocks in a rollback, a halt, ``status`` and the guard.
    A log with other buckets, and a snapshot with an unknown name, are reported as unreadable too.
  - If an ev-node release changes the header hash, ``verify`` reports ``history-unread``. Before, the check for orphaned
    blocks stopped silently, or reported false forks.
  - An RPC response in an unknown format is an error, instead of reading as a follower, an empty block or a missing key.
  - A restore no longer takes headers in an unknown format, such as compressed ones, for the absence of later blocks. It
    refuses if it cannot read the node's newest included header, and prints the number of other unreadable blobs.
