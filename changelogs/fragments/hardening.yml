---
bugfixes:
  - The block store copy works if the node runs as root, and root's password is locked or its account has expired.
  - On systemd 255 and later, preflight and the uninstall no longer report ``unit-not-loaded`` because another unit was
    enabled without a reload, as a snap update does.
  - On Ubuntu 26.04, the restart of the node after a crashed handover no longer waits for a flush of all file systems.
minor_changes:
  - A restore that finds a later header on the DA layer prints its DA height. If it is forged,
    ``evnode_restore_accept_fork=header_BLOCK_at_DAHEIGHT`` ignores only that header, and keeps the rest of the DA check.
security_fixes:
  - The service account could put a Jinja template into a printed command, through the chain ID or a path. Ansible
    evaluated it on the controller if the operator ran that command. Such a value is now printed as a placeholder.
  - Corrected result - ``halt`` and ``resume`` print and accept a chain ID with ``_`` in place of each special character, so that it
    cannot contain a template.
