---
bugfixes:
  - The cutover and the rollback no longer abort with "changed on disk" on hosts with systemd 255 or later, such as
    Debian 13, Ubuntu 24.04 and RHEL 10.
  - On hosts with a split ``/usr``, the first leader skipped the start delay that prevents double-signing. Run the playbook
    without tags to update the unit. If the delay cannot wait at all, the node is now not started.
