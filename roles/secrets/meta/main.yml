---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Copies the signing key and the sequencer's other secret files to new members
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
