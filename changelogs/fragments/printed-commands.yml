---
bugfixes:
  - Messages, plans and reports print whole commands on one line, however the run was started. They also repeat its SSH
    user, key and password options.
  - The report of a playbook such as ``rollback`` no longer shows ``migrate`` as the command of its run.
