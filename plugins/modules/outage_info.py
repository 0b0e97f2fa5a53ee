#!/usr/bin/python
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
---
module: outage_info
short_description: Gather the facts that determine whether a stopped member may start while another host is down
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description: This module is internal to the collection. It reads the state of a member and changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
  - evnode.sequencer_ha._attributes.node
"""

EXAMPLES = r"""
- name: Read the state of this member
  evnode.sequencer_ha.outage_info:
    unit: ev-node
  register: outage
"""

RETURN = r"""
report:
  description: The state of the member.
  returned: success
  type: dict
  contains:
    mode:
      description: The mode of the member.
      type: str
    runs:
      description: Whether the node's unit is active.
      type: bool
    refusal:
      description: Why the unit does not start a stopped node. V(null) if it would.
      type: dict
    cluster:
      description: The number of the latest cluster that this host has been a member of.
      type: int
    log:
      description: The last index in the member's Raft log. V(0) if the log contains nothing but the membership.
      type: int
    recorded:
      description: The highest Raft log index that this host has seen for each member, keyed by node ID.
      type: dict
    obstacles:
      description: The conditions that prevent the node from starting.
      type: list
      elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.outage import report
from ..module_utils._system.errors import HaError


def main() -> None:
    module = AnsibleModule(argument_spec={"unit": {"type": "str", "required": True}}, supports_check_mode=True)
    try:
        module.exit_json(changed=False, report=report(module.params["unit"]))
    except HaError as exc:
        module.fail_json(msg=exc.message)


if __name__ == "__main__":
    main()
