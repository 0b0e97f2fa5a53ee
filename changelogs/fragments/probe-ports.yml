---
bugfixes:
  - Preflight with ``--check`` no longer stops the port listener of another preflight run on the same host.
  - In rare cases, preflight reported an open Raft port as blocked, with the reason ``cannot be resolved``.
