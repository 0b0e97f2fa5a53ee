---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Upgrades the unit and the services of a member whose records the run lock has converted
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
