---
bugfixes:
  - adopt - An execution client with ``--log.file``, ``--log.file.directory`` or an IPC socket outside of its data
    directory now moves into a unit. Its logs and sockets are placed in the data directory.
  - adopt - ``podman-restart.service`` no longer starts the old container at boot. With Podman 5.1 or later its restart
    policy is cleared, and restored by the undo. With older versions, a container with ``--restart=always`` that could
    still start after the move is refused.
  - adopt - The check of ``docker compose up`` now reads a project that was started with ``--file``,
    ``--project-directory`` or ``--env-file`` with the same options.
  - adopt - With Docker 26, an address that uses the ``hostname`` of a container is recognized and translated.
