---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Performs a rolling restart, upgrade or reboot of a cluster
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
