#!/usr/bin/python
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
---
module: member_config
short_description: Write a member's command line and evnode.yaml for each mode
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. It uses the inventory and the results registered by the collection's
    roles.
  - Writes a command line (C(args.env)) and an C(evnode.yaml) for each mode under C(/etc/evnode-ha). The files of a mode
    are not used until the node is switched to that mode.
  - Mode V(single) is the sequencer's original configuration, byte for byte until the cluster runs, and then with the
    inventory's overrides. Mode V(follower) runs the node as a full node, and mode V(raft) as a cluster member.
  - Also records the original configuration and the applied one under C(/var/lib/evnode-ha).
  - All existing configuration keys are preserved, including unknown ones. The node's own flags are moved from the
    command line to the file, because a flag would silently override the file. Application flags are not changed.
  - The files are generated on the controller, and written by M(evnode.sequencer_ha.member_files). Secrets are omitted
    from diffs.
options:
  cluster:
    description: The cluster that the member belongs to, as returned by M(evnode.sequencer_ha.decide).
    type: dict
    required: true
  peer_ids:
    description:
      - The peer ID of each member, keyed by host name. In check mode, a peer ID may be missing.
      - With O(stage=final) and without the mode V(raft), other joiners without a peer ID are left out of the peers.
    type: dict
    required: true
  round_trip_ms:
    description: Maximum RTT between two members, in milliseconds. The Raft timeouts are derived from it.
    type: float
    required: true
  stage:
    description:
      - V(first) writes the files for the first start of the cluster. The sequencer must win the first election, so its
        only peer is the last joiner, and the other members get long timeouts.
      - V(final) writes the files for all later starts.
    type: str
    required: true
    choices: [first, final]
  modes:
    description: The modes to write. With O(stage=final), V(raft) includes all other modes that the member has.
    type: list
    elements: str
    required: true
    choices: [single, follower, raft]
  after_restart:
    description:
      - Whether every node has been restarted since this run read the state of the members. Until then, no member gets a
        heartbeat timeout shorter than a leader lease that a running node may still use.
    type: bool
    default: false
  previous:
    description:
      - Whether to use the settings that the member had when this run began, instead of those in the inventory. The Raft
        timeouts still follow from the running nodes.
    type: bool
    default: false
  da_start_height:
    description: If not V(0), the value of C(da.start_height), whatever the inventory has.
    type: int
    default: 0
  keep_time:
    description:
      - Whether to preserve the modification time of the files. Use this if the change does not require a restart of the
        node.
    type: bool
    default: false
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  diff_mode:
    support: full
"""

EXAMPLES = r"""
- name: Write the member's configuration
  evnode.sequencer_ha.member_config:
    cluster: "{{ discovery_chain.cluster }}"
    peer_ids: {node-1: 12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB}
    round_trip_ms: 0.4
    stage: first
    modes: [follower, raft]
"""

RETURN = r"""
files:
  description: All files of the requested modes.
  returned: success
  type: list
  elements: dict
  contains:
    path:
      description: Path of the file.
      type: str
    changed:
      description: Whether the file was written, or would be in check mode.
      type: bool
modes:
  description: The requested modes.
  returned: success
  type: list
  elements: str
followed:
  description: The written settings on which later tasks and the member's services depend, such as the block time.
  returned: success
  type: dict
restart_reason:
  description: Why the member's node needs a restart after this task, or an empty string.
  returned: success
  type: str
long_timeouts:
  description:
    - Whether the timeouts differ from the final ones, because of the lease or the heartbeat of a running node.
  returned: success
  type: bool
"""
