---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Shows what a run will change, and the expected downtime
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
