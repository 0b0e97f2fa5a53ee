---
minor_changes:
  - Preflight checks every external tool that the run needs on a host, and prints the ``apt`` or ``dnf`` command that
    installs the missing ones.
  - Preflight probes ``ss --kill`` and ``RENAME_EXCHANGE``, and warns with ``no-socket-destroy`` and
    ``no-rename-exchange`` if a host lacks them.
  - Preflight tries ``evnode_copy_port``. If a firewall blocks the random port of the default ``0``, it refuses the run
    with ``copy-port-filtered``.
  - If a member has no Raft firewall, has no store link, or cannot close dead connections, the closing summary, the
    report (``missing_protections``) and ``--tags status`` say so, with the remedy.
bugfixes:
  - On a host without ``nft``, the warning about the open Raft port names the package to install.
  - On a file system without ``RENAME_EXCHANGE``, such as OpenZFS before 2.2, the warning about the store link no longer
    blames permissions, and no temporary symlink is left next to the block store.
