---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Gives the full nodes in the Compose projects of an adopted host all members as peers
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
