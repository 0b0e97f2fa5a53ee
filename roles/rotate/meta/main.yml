---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Rotates the signer's passphrase and the JWT secret on all members
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
