#!/usr/bin/python
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: maintenance
short_description: Keep a member's node stopped, or allow it to start again
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. It checks no quorum, and never starts a node.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.node
options:
  name:
    description: Name of this host. If it is in O(members), its node is stopped, and stays stopped after a reboot.
    type: str
    required: true
  members:
    description: All members that are in maintenance.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Stop node-2, and record that on every member
  evnode.sequencer_ha.maintenance:
    unit: ev-node
    name: "{{ inventory_hostname }}"
    members: [node-2]
"""

RETURN = r""" # """

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._member.maintenance import set_maintenance
from ..module_utils._system.errors import HaError


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "unit": {"type": "str", "required": True},
            "name": {"type": "str", "required": True},
            "members": {"type": "list", "elements": "str", "required": True},
        },
        supports_check_mode=True,
    )
    unit, name, members = (module.params[key] for key in ("unit", "name", "members"))
    try:
        changed = set_maintenance(unit, {"is_on": name in members, "members": sorted(members)}, check=module.check_mode)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=changed)


if __name__ == "__main__":
    main()
