---
minor_changes:
  - With SELinux, new members get labels that let systemd execute the binaries of the node and of the execution client,
    and read the node's environment files.
  - Preflight warns (``selinux-label``) if ``restorecon`` would reset such a label, and prints the ``semanage`` command
    that prevents it.
bugfixes:
  - An upgrade with ``evnode_program`` keeps the SELinux label of the binary that it replaces.
  - The checkpoint of ``evnode_seed=copy`` no longer uses ``systemd-run --pipe``, which the SELinux policy of RHEL denies.
