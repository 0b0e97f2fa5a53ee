---
minor_changes:
  - run_lock - add ``state=absent``, which releases the lock.
bugfixes:
  - The stage ``provision`` no longer fails if sudo prints a warning such as "unable to resolve host".
  - A run that is refused because another run of the same name holds the run lock no longer releases that lock.
security_fixes:
  - The stage ``provision`` copies the ``evnode-libs`` directory only if root alone can change it. Before, a service
    account that could write next to its binary could have any directory of the sequencer copied to the new members.
  - The checksum of the sequencer's binary is verified before the binary is installed on a new member.
