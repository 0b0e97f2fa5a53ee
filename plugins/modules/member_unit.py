#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_unit
short_description: Set up the account and the systemd unit of a member's node
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description: This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
  - evnode.sequencer_ha._attributes.unit
  - evnode.sequencer_ha._attributes.client
attributes:
  diff_mode:
    support: full
options:
  state:
    description:
      - V(prepared) creates the node's service account, without login, and its directories. Existing accounts and
        directories are not modified, except that an empty directory owned by root is given to the service account. A
        directory owned by another user is an error.
      - V(installed) creates a node key and a systemd unit derived from the sequencer's. The unit cannot start until a
        mode is selected. On the sequencer, it only adds a drop-in through which a symlink selects the node's mode. The
        original unit is not modified, and a restart runs exactly the same command as before.
      - V(following) runs the node as a full node.
    type: str
    required: true
    choices: [prepared, installed, following]
"""

EXAMPLES = r"""
- name: Install the node's unit
  evnode.sequencer_ha.member_unit:
    state: installed
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
has_program:
  description: Whether the sequencer's binary is already installed on this host.
  returned: if O(state=prepared)
  type: bool
peer_id:
  description: Peer ID of the node key. V(null) in check mode if the key does not exist yet.
  returned: if O(state=installed)
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.state_module import CLIENT_OPTION, UNIT_SPEC, run_state
from ..module_utils._operations.unit_states import STATES


def main() -> None:
    spec = {**UNIT_SPEC, "state": {"type": "str", "required": True, "choices": list(STATES)}, "client": CLIENT_OPTION}
    run_state(AnsibleModule(argument_spec=spec, supports_check_mode=True), STATES)


if __name__ == "__main__":
    main()
