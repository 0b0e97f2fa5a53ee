---
# Hardened Debian 13 servers: firewalls, noexec mounts, socket-activated sshd, sudo-rs, and one host that lacks packages.
verifier:
  name: testinfra
  directory: .
