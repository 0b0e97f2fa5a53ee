---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Reads all members, and determines the state of the chain and the work to do
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
