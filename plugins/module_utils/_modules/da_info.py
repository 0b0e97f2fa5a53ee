# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module da_info, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import base64
import contextlib
import json
import typing as t

from .._facts.da import probe_member, wait_for_submission
from .._node.da_client import OK, DaSettings, probe
from .._node.da_progress import read_progress
from .._node.rpc import NodeClient, RpcError
from .call import Call

_NODE_TIMEOUT_S = 10.0


def main() -> None:
    module = Call(
        argument_spec={
            "mode": {"type": "str", "choices": ["raft", "single"]},
            "settings": {"type": "str", "no_log": True},
            "unit": {"type": "str"},
            "start_height": {"type": "int"},
            "rpc_address": {"type": "str"},
            "submission_timeout": {"type": "float"},
        },
        required_by={"submission_timeout": "rpc_address"},
        supports_check_mode=True,
    )
    params = module.params
    result: dict[str, t.Any] = {}
    if params["submission_timeout"] is not None:
        result["submission"] = wait_for_submission(params["rpc_address"], params["submission_timeout"])
    if params["settings"]:
        # One opaque string: Ansible would mask each value of a no_log dictionary in the result, such as an account.
        settings = DaSettings(**json.loads(base64.b64decode(params["settings"])))
        result["access"] = probe(settings, start_height=params["start_height"])
        if params["unit"] and result["access"]["result"] != OK:
            result["current_access"] = probe_member(params["unit"])
    if params["rpc_address"]:
        with contextlib.suppress(RpcError):  # other checks report a node that does not respond
            result["progress"] = read_progress(NodeClient(params["rpc_address"], total=_NODE_TIMEOUT_S))
    module.exit_json(changed=False, **result)
