#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: da_info
short_description: Test whether a member could publish to the DA layer
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Tests the token, the write permission and the funds at a Celestia node, from this host. Nothing is published.
  - The module does not fail if a test fails. RV(access) has the result, which never contains the token.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  mode:
    description:
      - Test the configuration with which this host's node would start in this mode. The action plugin derives
        O(settings), O(service), O(start_height) and O(test_size) from it, after the sequencer's configuration has been
        read.
    type: str
    choices: [raft, single]
  settings:
    description: The DA node's C(address), the C(token) and the paying accounts, as base64-encoded JSON.
    type: str
  service:
    description:
      - The node's systemd unit. O(settings) are tested as its account, or as C(nobody) if the unit does not exist on
        this host or runs as root.
    type: str
  unit:
    description: The systemd unit of a cluster member. If the test fails, its configuration on disk is tested too.
    type: str
  start_height:
    description: A DA height that the DA node has to serve. If set, the WebSocket handshake is tested too.
    type: int
  test_size:
    description: Also send a read call that is as large as the largest submission.
    type: bool
    default: false
  rpc_address:
    description: RPC address of this host's node, as C(host:port). By default, the one that discovery has read.
    type: str
  submission_timeout:
    description: Wait up to this many seconds until the latest block of the node at O(rpc_address) has been submitted.
    type: float
  inclusion_timeout:
    description: Wait up to this many seconds until that node's DA-included height has reached its submitted height.
    type: float
"""

EXAMPLES = r"""
- name: Test the member's access to its DA node
  evnode.sequencer_ha.da_info:
    mode: raft
  register: member_da

- name: Wait until the latest block has been submitted
  evnode.sequencer_ha.da_info:
    rpc_address: 127.0.0.1:7331
    submission_timeout: 60
  register: member_submission
"""

RETURN = r"""
access:
  description:
    - C(result) is V(ok), V(unchecked), V(unreachable), V(token rejected), V(read-only), V(unfunded) or
      V(cannot submit), and C(reason) explains it. C(node) is the DA node's host and port.
    - As far as they could be read, C(network) is the DA chain ID, C(account) the DA node's default account, C(payer)
      the paying account with the lowest C(balance) in utia, and C(tail) the oldest height that the DA node serves.
    - C(start_served) and C(websocket) are the results for O(start_height).
    - C(large_request_status) is the HTTP status for O(test_size), if there was a response.
  returned: if O(mode) or O(settings) is set
  type: dict
current_access:
  description: The same as RV(access), for the member's configuration on disk.
  returned: if O(unit) is set and the test of O(settings) has failed
  type: dict
polling:
  description: V(on) if the member already polls its DA node, V(wanted) if it should, and otherwise V(off).
  returned: if O(mode=raft)
  type: str
progress:
  description:
    - The node's C(height), and the heights up to which blocks were C(submitted) and C(included).
    - C(submit_lag_s) and C(include_lag_s) are the time spans of the blocks that are waiting for each.
    - C(first_da_height) and C(included_da_height) are the DA heights of the first and the latest included block.
    - With O(mode=single), C(is_advancing) is whether an included height that is far behind rises within 8 s.
  returned: if the node responds at O(rpc_address)
  type: dict
submission:
  description: The C(height) that was waited for, the height that was C(submitted), and whether the wait is C(done).
  returned: if O(submission_timeout) is set
  type: dict
inclusion:
  description: The submitted C(height) that was waited for, and whether the wait is C(done).
  returned: if O(inclusion_timeout) is set and the node responds
  type: dict
"""

import base64
import contextlib
import json
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._facts.da import (
    probe_member,
    probe_unprivileged,
    read_da_status,
    wait_for_inclusion,
    wait_for_submission,
)
from ..module_utils._node.da_client import OK, DaSettings
from ..module_utils._node.rpc import RpcError


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "mode": {"type": "str", "choices": ["raft", "single"]},
            "settings": {"type": "str", "no_log": True},
            "service": {"type": "str"},
            "unit": {"type": "str"},
            "start_height": {"type": "int"},
            "test_size": {"type": "bool", "default": False},
            "rpc_address": {"type": "str"},
            "submission_timeout": {"type": "float"},
            "inclusion_timeout": {"type": "float"},
        },
        required_by={"submission_timeout": "rpc_address", "inclusion_timeout": "rpc_address"},
        supports_check_mode=True,
    )
    params = module.params
    result: dict[str, t.Any] = {}
    if params["submission_timeout"] is not None:
        result["submission"] = wait_for_submission(params["rpc_address"], params["submission_timeout"])
    if params["settings"]:
        # One opaque string: Ansible would mask each value of a no_log dictionary in the result, such as an account.
        settings = DaSettings(**json.loads(base64.b64decode(params["settings"])))
        result["access"] = probe_unprivileged(
            settings, params["service"], params["start_height"], tests_size=params["test_size"]
        )
        if params["unit"] and result["access"]["result"] != OK:
            result["current_access"] = probe_member(params["unit"])
    if params["rpc_address"]:
        with contextlib.suppress(RpcError):  # other checks report a node that does not respond
            if params["inclusion_timeout"] is not None:
                wait = wait_for_inclusion(params["rpc_address"], params["inclusion_timeout"])
                result["inclusion"] = {"height": wait.goal, "done": not wait.lag}
            result["progress"] = read_da_status(params["rpc_address"], None, measures=params["mode"] == "single")
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
