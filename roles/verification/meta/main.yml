---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Verifies the continuity of the chain, and shows the status of each member
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
