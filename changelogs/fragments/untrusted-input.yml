---
security_fixes:
  - >-
    A restore refuses a backup that changes the subcommand or the kind of signer. Variables and paths through which a shell or a
    KMS client could run a command need the operator's confirmation.
  - A changed backup can no longer make ``restore`` write outside the node home, replace the node's binary or load code into it.
  - A container can no longer add flags, variables or templates to the paths in the unit that ``adopt`` writes.
  - A passphrase rotation refuses a private key that does not match its public key.
  - A backup without secrets leaves out secret files with custom names in a data directory, and masks the paths of URLs.
  - An invalid ``evnode.yaml`` on one member no longer fails the run for all members.
minor_changes:
  - The ``backup`` playbook prints a checksum, which ``restore`` verifies if it is given in ``evnode_restore_sha256``.
  - Preflight refuses secrets that new members would lack (``secret-credential``, ``secret-in-memory``), and warns if reth
    cannot replace an uncommitted block (``execution-rollback``).
  - secret_files - add ``root_paths``, which limits the files that are read or changed as root.
bugfixes:
  - A restore makes the chain data writable, even if the backup's storage has made it read-only.
  - The ``restore`` playbook tests the passphrase before it changes anything, ignores extra files outside the chain data, and
    waits up to 60 s for each DA height.
  - Accept pruned execution clients, clients without the ``web3`` API, a genesis of up to 32 MiB, and ``--chain light:`` in ``adopt``.
