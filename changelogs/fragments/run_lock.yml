---
bugfixes:
  - A run releases its lock after a failed cutover, verification, rollback or ``remove``, and when preflight refuses it
    after it has started stopped members.
  - The ``plan`` and ``preflight`` playbooks no longer change the Raft firewall. New members are added to it after the plan
    approval, under the run lock.
