---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Halts the whole chain, and resumes it
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
