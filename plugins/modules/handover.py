#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: handover
short_description: Hand over block production from a single sequencer to a cluster, or back
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Must run on all members at the same time, in one task. On each host, it starts a systemd unit that performs the
    handover independently of the controller and resumes it after a reboot. The task waits for that unit and returns its
    receipt.
  - The coordinator is the member that is the single sequencer before or after the handover. Once all members have the
    same last block, the coordinator commits with one atomic rename. After any failure before the commit, the chain
    continues in its previous mode. After the commit, it only continues in the new mode.
  - See C(docs/design/handover.md) in the collection for the states and messages of the protocol.
notes:
  - The task only fails if the handover could not be started. Check RV(receipt) for the outcome.
  - If called again with the same O(run), the module finds the existing handover or its receipt, and does not start a
    new one.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
attributes:
  check_mode:
    support: none
options:
  to:
    description: Whether the cluster or the single sequencer produces blocks after the handover.
    type: str
    choices: [cluster, single]
    required: true
  run:
    description: ID of this run. Must be unique for each attempt.
    type: str
    required: true
  key:
    description: One-time key for this run. Must be the same on all members and have at least 32 random characters.
    type: str
    required: true
  member:
    description: Name of this host. Must be one of O(members).
    type: str
    required: true
  members:
    description:
      - The participating members. Each has C(name), C(node_id) (its Raft ID), C(address), C(raft_address) and
        C(sequencer) (whether it is the single sequencer before or after the handover).
    type: list
    elements: dict
    required: true
  port:
    description: TCP port on which the coordinator listens. Must not be in use by a cluster of this chain.
    type: int
    required: true
  away:
    description: If O(to=single), the number of cluster members that do not participate. Must be less than a quorum.
    type: int
    default: 0
  trust:
    description:
      - If O(to=single), whether to treat the coordinator's block store as authoritative. Any later blocks that only
        other members have are lost.
    type: bool
    default: false
  floor:
    description: Height of the highest block known to exist. No member resumes block production below it.
    type: int
    default: 0
  raft_dir:
    description: Raft directory of this member.
    type: path
    required: true
  cluster:
    description: Number of the cluster. It is incremented for each new cluster of this chain.
    type: int
    required: true
  intake_ports:
    description:
      - TCP ports for client traffic. They are closed before the block producer is stopped, and reopened when block
        production resumes.
    type: list
    elements: int
    default: []
  health:
    description: Timeout in seconds for the first block after the handover to reach this member's block store.
    type: float
    required: true
"""

EXAMPLES = r"""
- name: Cut over to the cluster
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
    - The result of the handover on this host.
    - C(outcome) is V(committed), V(aborted), or V(waiting) if this host has not learned the outcome yet. C(reason)
      explains the outcome, and is empty on success.
    - C(n) and C(hash) are the height and hash of the last block before the handover, and C(hash_next) is the hash of
      the next block. C(height) is the first height above C(n) that was observed on this host. C(block_time_ns) contains
      the timestamps of the blocks around the handover.
    - C(healthy) is whether this host has the next block and that block builds on block C(n). If not, C(problem)
      describes what was found. C(leader) is whether this host was the leader at that time.
    - C(parts) contains the duration of each phase in seconds. C(started_at) is the start time of the node's process, as
      a Unix timestamp.
  returned: success
  type: dict
"""

from ..module_utils._modules.handover import main

if __name__ == "__main__":
    main()
