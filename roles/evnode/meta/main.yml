---
galaxy_info:
  author: The evnode.sequencer_ha authors
  description: Provides the default settings and derived variables
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies: []
