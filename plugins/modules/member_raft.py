#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_raft
short_description: Create or discard a member's Raft state
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description: This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
  - evnode.sequencer_ha._attributes.unit
options:
  state:
    description:
      - V(sealed) writes the cluster membership to the Raft log. For this, a second node process runs in an isolated
        network namespace, without affecting the running node.
      - V(readmitted) mounts the node's volumes. If the unit still refuses the node's Raft directory, it seals that
        anew. Use it only while a quorum of the other members has the whole Raft log.
      - V(mode_restored) recreates a missing mode symlink. It does not start the node.
      - V(data_moved) stops the node, selects the mode of a full node, and moves the block store and the Raft directory
        aside. It refuses if this member is the leader.
    type: str
    required: true
    choices: [sealed, readmitted, mode_restored, data_moved]
"""

EXAMPLES = r"""
- name: Write the cluster membership to this member's Raft log
  evnode.sequencer_ha.member_raft:
    state: sealed
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
moved:
  description: The new path of each directory that was moved aside, keyed by its old path.
  returned: if O(state=data_moved)
  type: dict
is_empty:
  description: Whether the block store is empty or an incomplete copy.
  returned: if O(state=data_moved)
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.raft_states import STATES
from ..module_utils._operations.state_module import UNIT_SPEC, run_state


def main() -> None:
    spec = {**UNIT_SPEC, "state": {"type": "str", "required": True, "choices": list(STATES)}}
    run_state(AnsibleModule(argument_spec=spec, supports_check_mode=True), STATES)


if __name__ == "__main__":
    main()
