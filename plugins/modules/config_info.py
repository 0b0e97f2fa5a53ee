#!/usr/bin/python
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
---
module: config_info
short_description: Read the configuration of a member as it is on disk
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. It changes nothing.
  - Reads the member's configuration files, the recorded original configuration, and the command line and variables of
    its unit. The result contains secrets, so the task needs C(no_log).
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.info
options:
  unit:
    description: Name of the node's systemd unit, without the C(.service) suffix.
    type: str
    required: true
  setting_types:
    description: Whether to also list the settings that the binary supports, from its C(--help) output.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Read the configuration of this member
  evnode.sequencer_ha.config_info:
    unit: ev-node
  register: on_disk
  no_log: true
"""

RETURN = r"""
config:
  description: The configuration, for M(evnode.sequencer_ha.decide) and M(evnode.sequencer_ha.member_config).
  returned: success
  type: dict
"""

from ..module_utils._modules.config_info import main

if __name__ == "__main__":
    main()
