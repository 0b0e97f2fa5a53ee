#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: handover
short_description: Hand block production over, from a single sequencer to a cluster or back
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Runs on all members at once, in one task. On each host it starts a unit of systemd that carries the handover through
    without the controller, and goes on with it after a reboot. The task follows that unit and returns its receipt.
  - The coordinator is the member that produces blocks alone, before or after. Everybody reaches the same last block,
    then the coordinator decides by one atomic rename. Until that rename the chain goes on as before, whatever happens;
    after it only in the new way.
  - C(docs/design/handover.md) of the collection describes states and messages.
notes:
  - The receipt says how it ended; the task fails only where the handover could not be started.
  - Called again with the same O(run) it finds the handover, or its receipt, and starts nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
attributes:
  check_mode:
    support: none
options:
  to:
    description: What produces blocks afterwards.
    type: str
    choices: [cluster, single]
    required: true
  run:
    description: Name of this run, new for each attempt.
    type: str
    required: true
  key:
    description: One-time key of this run, the same on all members, 32 random characters or more.
    type: str
    required: true
  member:
    description: Name of this host, one of O(members).
    type: str
    required: true
  members:
    description:
      - Those that take part, each with C(name), C(node_id) in Raft, C(address), C(raft_address) and C(sequencer),
        whether it is the one that produces alone before or afterwards.
    type: list
    elements: dict
    required: true
  port:
    description: TCP port on which the coordinator listens, and which no cluster of this chain uses now.
    type: int
    required: true
  away:
    description:
      - For O(to=single), how many members of the cluster take no part. They have to be fewer than a quorum.
    type: int
    default: 0
  trust:
    description:
      - For O(to=single), whether the coordinator's store counts whatever the others hold. What they hold beyond it is
        lost.
    type: bool
    default: false
  floor:
    description: The highest block that is known to exist. Nobody goes on below it.
    type: int
    default: 0
  raft_dir:
    description: Raft directory of this member.
    type: path
    required: true
  cluster:
    description: Number of the cluster. It goes up with each one that this chain has had.
    type: int
    required: true
  intake_ports:
    description: TCP ports of clients, closed before a producer is stopped, opened when blocks are made again.
    type: list
    elements: int
    default: []
  health:
    description: Seconds until the first block afterwards is in this member's store.
    type: float
    required: true
"""

EXAMPLES = r"""
- name: Hand block production over to the cluster
  evnode.sequencer_ha.handover:
    to: cluster
    run: 20260101T120000Z
    key: "{{ handover_key }}"
    member: node-2
    members: "{{ members }}"
    port: 5002
    cluster: 1
    profile: "{{ sequencer }}"
    raft_dir: /var/lib/ev-node/raft
    health: 60
  no_log: true
  register: handover_result
"""

RETURN = r"""
receipt:
  description:
    - How the handover ended on this host. C(outcome) is V(committed), V(aborted), or V(waiting) where it has not heard
      that. C(reason) says why, in words, and is empty where all went well.
    - C(n) and C(hash) are those of the last block before the handover, C(hash_next) is that of the next one, and
      C(height) the one at which this host was first seen beyond C(n). C(block_time_ns) has the times of the blocks
      around it.
    - C(healthy) tells whether this host holds the next block on top of that one, and C(problem) what was seen instead.
      C(leader) tells whether it led then.
    - C(parts) are the seconds that each part took, and C(started_at) is when the node's process was started, in seconds
      since 1970.
  returned: success
  type: dict
"""

from ..module_utils._modules.handover import main

if __name__ == "__main__":
    main()
