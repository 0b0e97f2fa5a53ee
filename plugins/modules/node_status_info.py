#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_status_info
short_description: Ask a node for its height, hash, role and peers
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Asks the node of a unit of this host, and the execution client that it drives. Where they answer is found by
    itself.
  - Never fails because of the node. What it did not answer is V(null), and C(reasons) in RV(status) says why. A member
    of a cluster answers nothing at all before a leader is known.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  unit:
    description: Name of the node's unit, without the suffix C(.service). Required without O(rpc_address).
    type: str
  rpc_address:
    description: Where the node answers, as C(host:port), for a node that is in no unit of this host.
    type: str
  raft_address:
    description: With O(rpc_address), where its Raft transport answers, as C(host:port).
    type: str
  execution_rpc:
    description: With O(rpc_address), the URL of its execution client.
    type: str
  timeout:
    description: Seconds to wait for an answer of the node.
    type: float
    default: 2.0
  heights:
    description: Heights whose headers and hashes to return.
    type: list
    elements: int
    default: []
  newest:
    description: Return headers and hashes of so many of the newest blocks, too, and of those around the last handover.
    type: int
    default: 0
  compare:
    description:
      - Compare so many of the newest blocks at most with the parent hash in the next one, for five seconds at most.
        Blocks that the member's watch service has compared before are not read again.
    type: int
    default: 0
  ask_raft:
    description: Ask the node for its part in a cluster. A node without Raft writes a stack trace into its log for that.
    type: bool
    default: true
    version_added: 1.1.0
  protections:
    description: On a cluster member, check the Raft firewall, the store link and the closing of dead connections.
    type: bool
    default: false
    version_added: 1.1.0
  grow_by:
    description:
      - Blocks by which the chain has to grow before RV(status) is taken, from the height at the first look. A node that
        does not answer is taken to be at height 0.
    type: int
    default: 0
  endpoints:
    description: Services that the node needs at its start, each with C(name), C(address) and C(port).
    type: list
    elements: dict
    default: []
    version_added: 1.1.0
  grow_timeout:
    description: Seconds to wait for O(grow_by). After that RV(status) is what was seen last.
    type: float
    default: 60.0
"""

EXAMPLES = r"""
- name: Ask the node
  evnode.sequencer_ha.node_status_info:
    unit: ev-node
    newest: 5
  register: member_status

- name: See whether the chain goes on
  evnode.sequencer_ha.node_status_info:
    unit: ev-node
    grow_by: 2
    grow_timeout: 30
  register: member_grown
"""

RETURN = r"""
hanging:
  description: Which of O(endpoints) accepts connections and answers no request, in a sentence; empty where none does.
  returned: always
  type: str
earlier:
  description: What the node said at the first look, as RV(status).
  returned: always
  type: dict
receipt:
  description: How the last handover of block production ended on this host, as M(evnode.sequencer_ha.handover) tells.
  returned: always
  type: dict
status:
  description:
    - What the node said. What it did not answer is V(null), and C(reasons) says why, by the name of the value.
    - Of the chain, C(chain_id), C(height) of the last block in the node's own store with its C(head_hash), C(headers)
      with C(hash), C(parent), C(time_ns) and C(header_digest) of each block that was asked for, C(next_proposer), the
      address of the key that may sign the next one, and the data availability C(namespaces).
    - With O(compare), C(history) with C(lowest) and C(highest) of the blocks that were compared, and C(forks), the
      blocks on which the next one does not stand. Each has C(height), C(block_hash), and C(parent_hash), the block that
      the next one names instead.
    - Of the node, C(peer_id), C(p2p_address), an address on which it listens for peers, C(p2p_head) with C(height) and
      C(hash) of the newest header that it serves to them, C(raft), whether it runs in Raft mode, C(leader), C(node_id),
      and C(raft_index), the last index in its Raft log. A member can have all blocks and still lack entries of the log.
    - Of the host, C(mode) as RV(evnode.sequencer_ha.sequencer_info#module:sequencer.mode), C(unit_active), for how long
      in C(unit_since_s), and C(read_at), when the node was asked, in seconds since 1970.
    - C(strays) are processes that run a node and do not belong to O(unit), each with C(pid), C(program), C(started_by),
      C(home), C(chain_id), C(aggregator), whether it makes blocks, C(runs_as), which is V(unit), V(container) or
      V(process), C(user), and C(may_sign), whether that account can reach the signer. The first three that may make
      blocks have C(origin), how they were started, with C(kind), C(process), C(ancestors), C(unit), C(container), and
      others.
    - With O(protections), C(missing_protections) lists those that are not in effect, each with C(protection), which is
      V(raft-firewall), V(store-link) or V(dead-connections), C(reason) and C(remedy).
    - C(execution) has C(height) and C(hash) of the execution client's newest block, C(hashes) of the heights asked for,
      and C(syncing), whether it fetches blocks from peers instead of being driven by its node.
  returned: always
  type: dict
"""

from ..module_utils._modules.node_status_info import main

if __name__ == "__main__":
    main()
