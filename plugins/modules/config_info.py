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

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._facts.config import read
from ..module_utils._system.errors import HaError


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "unit": {"type": "str", "required": True},
            "setting_types": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    if not module.no_log:
        module.fail_json(msg="This task returns secrets, so it requires no_log: true. Add that to the task.")
    try:
        config = read(module.params["unit"], setting_types=module.params["setting_types"])
    except HaError as exc:
        module.fail_json(msg=exc.message)
    module.exit_json(changed=False, config=config)


if __name__ == "__main__":
    main()
