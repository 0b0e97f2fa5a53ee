---
security_fixes:
  - Arguments, variables and paths of a running process can no longer inject settings into a unit that root loads.
  - The libraries of an adopted node (``evnode-libs``) are copied to new members only if root alone can change them.
    Previously, a service account that could write next to its binary could have any directory of the sequencer host copied.
  - The checksum of the sequencer's binary is verified before the binary is installed on a new member.
  - A node could choose a process name that made preflight run its binary as root.
  - If a script starts the node, new members get the binary at the path that root wrote, not at one that the process reports.
  - An adopted execution client can no longer make a migration copy one of root's files to new members. Files on a client's
    command line are read with the client's privileges.
  - The ``adopt`` tag refuses a data directory that the old process could not write, such as a read-only mount, and no longer
    passes on the variable ``DB_PATH``.
  - The port forwards of the ``adopt`` tag admit only the networks of the adopted containers.
  - Root no longer follows links of the watch service, or imports Python code from a container image.
  - Crafted JSON, Raft logs, binaries and container images can no longer exhaust memory, time or disk space.
  - A client's container can no longer put a host path into its adopted unit through a ``--log.file`` that is dropped.
  - The ``adopt`` tag rewrites a relative ``db_path`` that leaves the node's home, so that the unit uses the verified block store.
  - Passphrase rotation, preflight and the cleanup of a Raft directory never use root's privileges in a sticky directory that
    the service account can write.
  - With ``--diff``, vaulted ``evnode_application_flags`` stay masked when they are replaced or removed.
  - A backup refuses directories that are nested more than 100 levels deep.
  - A vaulted value in ``evnode_config_overrides`` or ``evnode_extra_peers`` is no longer put on a member's command line. A
    running node keeps its command line until its next restart.
  - Drift warnings, configuration changes and ``--diff`` mask a flag whose value the unit takes from an environment variable.
  - If a script starts the node, the service account can no longer redirect a relative path by choosing its working directory.
    A relative path that resolves outside the node home must be confirmed in ``evnode_overrides``, which the plan now lists. An
    execution client below a script needs absolute paths for files outside its data directory.
known_issues:
  - Every account and container on a member can reach the unauthenticated Raft port. See the threat model in
    ``docs/design/security.md``.
