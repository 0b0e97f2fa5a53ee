#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_files
short_description: Read, write or validate a member's configuration files
version_added: 1.4.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
options:
  state:
    description:
      - V(configured) writes O(files). Without them, or if they were built from another configuration than the one on
        disk, it only returns that configuration, with its secrets.
      - V(config_checked) changes nothing. It fails if the node's binary rejects the settings in the inventory.
    type: str
    required: true
    choices: [configured, config_checked]
  files:
    description:
      - The files to write, as M(evnode.sequencer_ha.member_config) builds and encodes them.
      - For O(state=config_checked), the action plugin sets it to the C(evnode.yaml) to validate.
    type: str
"""

EXAMPLES = r"""
- name: Read the member's configuration
  evnode.sequencer_ha.member_files:
    state: configured
  no_log: true
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
config:
  description: The configuration on disk, with its secrets.
  returned: if O(state=configured) has not written O(files)
  type: dict
files:
  description: The C(path) of each file, and whether it was C(changed).
  returned: if O(state=configured) has written O(files)
  type: list
  elements: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.file_states import STATES
from ..module_utils._operations.state_module import MEMBER_SPEC, run_state


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **MEMBER_SPEC,
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "files": {"type": "str", "no_log": True},
        },
        required_if=[("state", "config_checked", ["files"])],
        supports_check_mode=True,
    )
    run_state(module, STATES)


if __name__ == "__main__":
    main()
