---
minor_changes:
  - The sequencer host's address is replaced with each member's own address in ``evnode.yaml`` and in the flags of node,
    application and execution client. A chain that listens only on its private address can therefore be migrated.
    Preflight reports addresses that cannot be replaced.
  - With SELinux, new members get labels that let systemd run the node and the execution client, and read the node's
    environment files. An upgrade keeps the label of the binary that it replaces. Preflight warns if ``restorecon`` would
    reset a label (``selinux-label``), and prints the ``semanage`` command that prevents it.
bugfixes:
  - Cutover and rollback no longer abort with "changed on disk" on hosts with systemd 255 or later, such as Debian 13,
    Ubuntu 24.04 and RHEL 10.
  - A sequencer without ``--home`` can be migrated or adopted under any binary name. Its home is read from the binary's
    help, or by ``adopt`` from the open block store, instead of being guessed from the file name.
  - Copying the block store (``evnode_seed=copy``) now works for a sequencer that runs as root, and no longer uses
    ``systemd-run --pipe``, which the SELinux policy of RHEL denies.
  - The ``provision`` stage no longer fails if sudo prints a warning such as "unable to resolve host".
  - If a script starts the node, variables that systemd 254 and later set for it are no longer copied to new members.
  - On a file system without ``RENAME_EXCHANGE``, such as OpenZFS before 2.2, the warning about the store link no longer
    blames permissions, and no temporary link is left next to the block store.
