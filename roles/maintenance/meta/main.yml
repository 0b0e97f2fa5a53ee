---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Stops a member for maintenance, and starts it again
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
