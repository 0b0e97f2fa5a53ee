---
major_changes:
  - The ``adopt`` playbook moves the execution client out of its container together with the node, including binaries
    that need their image's libraries. New members get the same client, so a Compose project becomes a cluster in two
    commands.
minor_changes:
  - adopt - Podman containers are supported, with or without Quadlet. ``podman-restart.service`` does not start the old
    container at boot. With Podman 5.1 or later, its restart policy is cleared, and restored by the undo. With older
    versions, a container with ``--restart=always`` is refused if it could still start after the move.
  - adopt - The run prints the lines to add to the Compose file, and the remaining Docker containers reach node and client
    by their old names.
  - adopt - The plan's fingerprint covers the text of its steps. Approve such a plan again after you upgrade.
bugfixes:
  - adopt - A sequencer whose secrets are in a container's tmpfs, or whose ports change at each start, is now either moved
    or refused with the remedy.
  - adopt - An execution client with ``--log.file``, ``--log.file.directory`` or an IPC socket outside its data directory
    is now moved. Its logs and sockets go into the data directory.
  - adopt - The check of ``docker compose up`` now uses the project's own ``--file``, ``--project-directory`` and
    ``--env-file`` options.
  - adopt - With Docker 26, an address that uses a container's ``hostname`` is now translated.
