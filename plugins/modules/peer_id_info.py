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
    node_key: /var/lib/ev-node/config/node_key.json
    user: evnode
    rpc_address: 127.0.0.1:7331
  register: member_peer
"""

RETURN = r"""
peer_id:
  description: The peer ID. V(null) only in check mode, if the key does not exist yet.
  returned: success
  type: str
  sample: 12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB
"""

from ..module_utils._modules.peer_id_info import main

if __name__ == "__main__":
    main()
