---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Moves a sequencer from a container or a terminal into a systemd unit on the same host
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
