---
security_fixes:
  - The Raft firewall also blocks the members' containers, and all their accounts except root and those of the node and its
    services. A run without tags adds these rules to an existing cluster without an election. Until then, ``status`` reports
    ``raft-accounts``.
  - The ``secrets`` stage, ``backup`` and ``restore`` use root's privileges only for secrets whose paths the unit or the
    inventory names.
minor_changes:
  - The watch service runs as the system account ``evnode-watch-<hash of the unit name>`` instead of a dynamic user.
  - The ``secrets`` stage decrypts the signing key with the file system restrictions of each new member's unit, so that a drop-in
    that hides the key is found before the cutover.
