---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Moves block production from the single sequencer to the cluster, or back
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
