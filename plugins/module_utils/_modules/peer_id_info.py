# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module peer_id_info, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import contextlib

from .._node.peer_id import peer_id_in
from .._node.rpc import NodeClient, RpcError
from .._system.as_account import account, with_account
from .._system.errors import HaError
from .call import Call


def main() -> None:
    module = Call(
        argument_spec={
            "node_key": {"type": "path", "required": True},
            "user": {"type": "str"},
            "rpc_address": {"type": "str"},
            "timeout": {"type": "float", "default": 2.0},
        },
        supports_check_mode=True,
    )
    path, address, running_peer_id = module.params["node_key"], module.params["rpc_address"], None
    try:
        service = account(module.params["user"], None, may_be_missing=module.check_mode)
        key_peer_id = with_account(service, path, peer_id_in)
        if address:
            with contextlib.suppress(RpcError):  # the key can be right while the node is down
                running_peer_id = NodeClient(address, timeout=module.params["timeout"]).net_info()["id"]
    except HaError as exc:
        module.fail_json(msg=exc.message)
    if key_peer_id is None and not module.check_mode:
        module.fail_json(msg=f"There is no node key at {path}. Run the provision stage to create it.")
    if running_peer_id and key_peer_id and running_peer_id != key_peer_id:
        module.fail_json(
            msg=f"The key in {path} has peer ID {key_peer_id}, but the node at {address} reports {running_peer_id}. "
            "Restart the node, or pass the path of the key that it uses."
        )
    module.exit_json(changed=False, peer_id=key_peer_id)
