---
major_changes:
  - >-
    ``adopt`` moves the execution client out of Docker together with its node, including binaries that need their
    image's libraries. New members get the same client, so a Compose project becomes a cluster in two commands.
minor_changes:
  - >-
    ``adopt`` supports Podman containers, with or without Quadlet.
  - After a move out of Docker, the run prints the lines to add to the Compose file, and the remaining containers reach
    node and client by their old names.
  - Every run, including a failed or interrupted one, ends by reporting which node produces blocks and the exact command
    to run next. Stage lines show their tag and the time of day.
  - >-
    ``plan`` includes preflight. With ``--check``, ``restart`` and ``rollback`` list their steps and the expected
    downtime. Plans also cover host replacements and membership changes.
  - The sequencer host's address is replaced with each member's own address in ``evnode.yaml`` and in the flags of node,
    application and execution client. Preflight reports addresses that cannot be replaced.
  - Every action checks that the DA node responds before it stops a node, and is refused while the DA node hangs.
  - Preflight tests the ports and the JWT secret of execution clients on new members.
  - >-
    ``evnode_wiped`` rejects a running member. Every setting that names a member rejects one that is not in the
    inventory.
  - The first leader restarts as soon as another member is the leader. Once the cluster has its final timeouts, its
    maximum restart delay is 10 s instead of 25 s.
bugfixes:
  - A chain whose node or execution client listens only on its private address can now be migrated.
  - >-
    ``adopt`` now handles a sequencer whose secrets are in a container's tmpfs, or whose ports change at each start. It
    either moves the sequencer or reports what to change.
