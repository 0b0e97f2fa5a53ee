---
bugfixes:
  - The block store copy works if the node runs as root, and root's password is locked or its account has expired.
