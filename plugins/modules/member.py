#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member
short_description: Restart a cluster member, or transfer its leadership
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description: This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
  - evnode.sequencer_ha._attributes.unit
  - evnode.sequencer_ha._attributes.client
  - evnode.sequencer_ha._attributes.guard
options:
  state:
    description:
      - V(restart_checked) returns why V(joined) would restart the node. If that includes O(client), it reloads systemd
        and tests the client's command.
      - V(client_repaired) removes an abandoned block from the execution client, if the started node rejects one.
      - V(joined) ensures that the node is a cluster member, is in sync and receives new blocks. The node is restarted
        if it is down or its running configuration is outdated, but not while another member is down or lagging.
      - V(fault_injected) injects O(fault) for ten seconds if this member is the leader. The host ends the fault by
        itself, even if the controller is lost.
      - V(peers_connected) waits up to 90 s for the execution client's peers. It does not fail if they stay away.
      - V(leadership_transferred) transfers leadership to O(successor) if this member is the leader. This causes a
        downtime of two block times.
      - V(leading) changes nothing. It fails unless this member produces blocks as the leader.
      - V(da_caught_up) changes nothing. It waits for the DA-included height, and fails if that does not advance.
    type: str
    required: true
    choices: [restart_checked, client_repaired, joined, fault_injected, peers_connected, leadership_transferred,
      leading, da_caught_up]
  leader_too:
    description: Whether to restart the member even if it is the leader. This causes a downtime of two block times.
    type: bool
    default: false
  restart_reason:
    description: If not empty, O(state=joined) restarts the node even if nothing has changed, and records this reason.
    type: str
    default: ""
  members_down:
    description:
      - Names of members that need not be in sync before this one is restarted. The others must still form a quorum.
    type: list
    elements: str
    default: []
  program:
    description:
      - Path of a new node binary, in a directory that only root can modify. If the member runs a different binary, it
        is restarted with the new one, and this file is removed.
      - If the member does not get back in sync, the previous binary is restored and the task fails.
    type: path
  program_sha256:
    description: SHA-256 checksum of O(program). If empty, the member keeps its current binary.
    type: str
    default: ""
  chain_sha256:
    description:
      - SHA-256 checksum of the chain file that O(client) has to load. Unless the client has that file,
        M(evnode.sequencer_ha.member_chain_file) has staged it. It is installed and reverted like O(program).
    type: str
    default: ""
  chain_revert_s:
    description: For how many seconds a member that fails with the new chain file gets its previous one back.
    type: float
    default: 0
  client_sha256:
    description:
      - SHA-256 checksum of a new binary for O(client), which was uploaded as C(client-program) to the member's state
        directory. It is installed and reverted like O(program).
    type: str
    default: ""
  intake_ports:
    description:
      - TCP ports for client traffic. Before a leader is restarted or transfers leadership, they are closed until the
        transactions it has accepted are included in a block.
      - If the list is empty, the ports of the node's own process are used.
    type: list
    elements: int
    default: []
  timeout:
    description: Timeout in seconds for the member to get back in sync.
    type: float
    default: 60
  fault:
    description: The fault to inject into the leader. Required if O(state=fault_injected).
    type: str
    choices: [stopped, killed, frozen, cut off]
  successor:
    description: Name of the member in O(cluster) to transfer leadership to, before a leader stops.
    type: str
"""

EXAMPLES = r"""
- name: Start the node as a member, and wait until it is in sync
  evnode.sequencer_ha.member:
    state: joined
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
restart_reason:
  description: Why the node was restarted, or needs a restart. Empty if it does not.
  returned: if O(state=joined) or O(state=restart_checked)
  type: str
repairs:
  description: A sentence for each abandoned block that was removed from the execution client. Each is also a warning.
  returned: if O(state=joined), O(state=client_repaired) or O(state=leadership_transferred) has removed a block
  type: list
  elements: str
transfer:
  description:
    - The cost of a leadership transfer, in seconds. C(downtime_s) is the longest time between two blocks.
      C(client_wait_s) is the time for which the proxy held the clients if C(is_held), and otherwise the time for which
      this member refused them. It is 0 if no port was drained.
    - V(null) if there was no transfer, in lazy mode, or if the blocks could not be read.
  returned: if O(state=joined) or O(state=leadership_transferred), except in check mode
  type: dict
start_error:
  description: Why the node or its execution client would fail to start, if it needs a restart. Otherwise V(null).
  returned: if O(state=restart_checked)
  type: str
is_incomplete:
  description: Whether V(joined) would enable the unit or complete an interrupted upgrade.
  returned: if O(state=restart_checked)
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.node_states import STATES
from ..module_utils._operations.pending_restart import RestartRequest
from ..module_utils._operations.state_module import CLIENT_OPTION, UNIT_SPEC, run_state


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **UNIT_SPEC,
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "client": CLIENT_OPTION,
            "allow_unguarded": {"type": "bool", "default": False},
            "has_run": {"type": "bool", "default": False},
            "leader_too": {"type": "bool", "default": False},
            "restart_reason": {"type": "str", "default": ""},
            "members_down": {"type": "list", "elements": "str", "default": []},
            "program": {"type": "path"},
            "program_sha256": {"type": "str", "default": ""},
            "chain_sha256": {"type": "str", "default": ""},
            "chain_revert_s": {"type": "float", "default": 0.0},
            "client_sha256": {"type": "str", "default": ""},
            "intake_ports": {"type": "list", "elements": "int", "default": []},
            "timeout": {"type": "float", "default": 60.0},
            "fault": {"type": "str", "choices": ["stopped", "killed", "frozen", "cut off"]},
            "successor": {"type": "str"},
        },
        # Not successor: a follower has no leadership to transfer, and is called without one.
        required_if=[("state", "fault_injected", ["fault"])],
        supports_check_mode=True,
    )
    run_state(module, STATES, request=RestartRequest(*(module.params[name] for name in RestartRequest._fields)))


if __name__ == "__main__":
    main()
