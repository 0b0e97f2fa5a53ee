---
# Hardened Debian 13 servers: firewalls, noexec mounts, socket-activated sshd, sudo-rs, and one host without nft.
verifier:
  name: testinfra
  directory: .
