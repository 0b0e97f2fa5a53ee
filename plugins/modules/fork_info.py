#!/usr/bin/python
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
---
module: fork_info
short_description: Read a sample of a host's blocks, and find out which block the DA layer got first
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description: This module is internal to the collection. It changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
  - evnode.sequencer_ha._attributes.node
options:
  heights:
    description: The heights of the blocks to read.
    type: list
    elements: int
    required: true
  searches:
    description: What to look for on the DA layer. Each has C(subject), C(first), C(last), C(times) and C(start).
    type: list
    elements: dict
    default: []
  chain_id:
    description: The ID of the chain, for a search while the node is down.
    type: str
    default: ""
  namespace:
    description: The DA namespace of the headers in hex, for such a search.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Read three blocks
  evnode.sequencer_ha.fork_info:
    unit: ev-node
    heights: [99, 100, 101]
  register: blocks
"""

RETURN = r"""
sample:
  description:
    - C(times) has the timestamp of each block, from the node or else from its Raft log. C(client_hashes) has the hashes
      in the execution client.
    - C(da) has the first C(header) that each search has found, or its C(error).
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._facts.block_sample import read_sample
from ..module_utils._system.errors import HaError


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "unit": {"type": "str", "required": True},
            "heights": {"type": "list", "elements": "int", "required": True},
            "searches": {"type": "list", "elements": "dict", "default": []},
            "chain_id": {"type": "str", "default": ""},
            "namespace": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    try:
        sample = read_sample(**module.params)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    module.exit_json(changed=False, sample=sample)


if __name__ == "__main__":
    main()
