---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Installs and upgrades the guard, the watch service and the DA monitor
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies:
  - role: evnode.sequencer_ha.evnode
