---
minor_changes:
  - Preflight checks every external tool that the run needs on a host, and prints the ``apt`` or ``dnf`` command that
    installs the missing ones (``tool-missing``).
  - Preflight warns if a host does not support ``ss --kill`` (``no-socket-destroy``) or ``RENAME_EXCHANGE``
    (``no-rename-exchange``).
  - Preflight warns if a node that does not run as root uses a port below 1024 (``privileged-port``).
  - Preflight (``version-untested``) and ``restart`` warn about an ev-node version outside the tested range.
  - Preflight tests ``evnode_copy_port``, and fails if a firewall blocks the random port that the default ``0`` selects
    (``copy-port-filtered``).
  - Preflight tests the ports and the JWT secret of execution clients on new members.
  - Preflight, and every playbook that stops a node, refuses to continue if the DA node accepts connections but does not
    respond.
  - An unknown setting after ``-e`` fails the run in its first task.
bugfixes:
  - Preflight no longer reports problems that only follow from another one, such as an unknown node home, an unreadable
    ``evnode.yaml``, or a missing binary or environment file.
  - Preflight also reports ``path-outside-home`` if a script starts the node and only the node's command line has such a
    path.
