---
bugfixes:
  - Preflight with ``--check`` no longer stops the port listener of another preflight run on the same host.
