#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_chain_file
short_description: Compare and transfer the chain file of a member's execution client
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
  - evnode.sequencer_ha._attributes.client
options:
  state:
    description:
      - V(compared) returns the rules that O(client) has loaded, and those in its chain file.
      - V(exported) changes nothing. It returns the chain file, which must have O(chain_sha256).
      - V(staged) stores O(chain_content) in the member's state directory.
      - V(installed) tests the stored file, replaces the chain file with it, and restarts O(client) if that is running.
        Use it only while the member's node does not vote.
      - V(cleaned_up) deletes the stored file and the previous chain file.
    type: str
    required: true
    choices: [compared, exported, staged, installed, cleaned_up]
  chain_sha256:
    description: SHA-256 checksum of the chain file.
    type: str
    default: ""
  chain_content:
    description: For O(state=staged), the chain file, compressed with gzip and in Base64. The action plugin sets it.
    type: str
"""

EXAMPLES = r"""
- name: Read the chain rules
  evnode.sequencer_ha.member_chain_file:
    state: compared
    client: {unit: reth, url: "http://127.0.0.1:8545"}
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
rules:
  description: The client's chain file, its loaded rules and its latest block. V(null) without O(client).
  returned: if O(state=compared)
  type: dict
content:
  description: The chain file, in the format of O(chain_content).
  returned: if O(state=exported)
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.chain_file_states import STATES
from ..module_utils._operations.state_module import CLIENT_OPTION, MEMBER_SPEC, run_state


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **MEMBER_SPEC,
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "client": CLIENT_OPTION,
            "chain_sha256": {"type": "str", "default": ""},
            "chain_content": {"type": "str", "no_log": True},
        },
        supports_check_mode=True,
    )
    run_state(module, STATES)


if __name__ == "__main__":
    main()
