---
minor_changes:
  - The two ``ExecStartPre=`` scripts in ``zz-evnode-ha.conf`` use named variables, and behave as before. The next run
    without tags rewrites that drop-in and reloads systemd. No node needs a restart for it.
