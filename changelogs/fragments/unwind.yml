---
security_fixes:
  - The removal of an abandoned block runs only as the execution client's account. If the client's unit started as root
    and switched accounts in its command, for example with ``setpriv``, a playbook ran a binary of that account's choice
    as root. The repair now refuses such a unit, so set ``User=`` in it. If 1.2.0 has repaired such a client, check its data
    directory for files that belong to root.
bugfixes:
  - A ``reth stage unwind`` that fails halfway is reported with its last output, instead of being recorded as a success.
    The values of the client's environment variables are masked in that output.
  - An abandoned block is also removed if the client's unit refers to its own name, as with ``%i``, or passes
    ``--storage.v2`` without a value.
