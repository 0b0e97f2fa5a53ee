#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: peer_id_info
short_description: Derive a node's peer ID from its key file
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Computes the libp2p peer ID from C(node_key.json). The node does not have to be running.
  - If the node responds at O(rpc_address) with a different peer ID, the module fails.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  node_key:
    description: Path of C(node_key.json).
    type: path
    required: true
  user:
    description: The service account with whose permissions the file is read.
    type: str
  rpc_address:
    description: RPC address of the node, as C(host:port). If omitted, only the file is read.
    type: str
  timeout:
    description: Timeout in seconds for a response from the node.
    type: float
    default: 2.0
"""

EXAMPLES = r"""
- name: Derive the peer ID
  evnode.sequencer_ha.peer_id_info:
    node_key: "{{ node_home }}/config/node_key.json"
    user: "{{ node_user }}"
  register: node

- name: Show the entry for p2p.peers
  ansible.builtin.debug:
    msg: "/ip4/{{ ansible_host }}/tcp/7676/p2p/{{ node.peer_id }}"
"""

RETURN = r"""
peer_id:
  description: The peer ID. V(null) only in check mode, if the key does not exist yet.
  returned: success
  type: str
  sample: 12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB
"""

import contextlib

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._node.peer_id import peer_id_in
from ..module_utils._node.rpc import NodeClient, RpcError
from ..module_utils._system.as_account import account, with_account
from ..module_utils._system.errors import HaError


def main() -> None:
    module = AnsibleModule(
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


if __name__ == "__main__":
    main()
