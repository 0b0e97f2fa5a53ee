---
bugfixes:
  - The cutover and the rollback no longer abort with "changed on disk" on hosts with systemd 255 or later, such as
    Debian 13, Ubuntu 24.04 and RHEL 10.
