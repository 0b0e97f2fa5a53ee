#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: follow_progress
short_description: Wait for a follower to sync to the chain tip, and print its progress
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Polls the follower's height with M(evnode.sequencer_ha.node_status_info), and prints the height, the target, the
    sync rate in blocks per second and the estimated time remaining.
  - Because the chain keeps growing, the target advances to the latest header that the follower knows. The follower is
    considered in sync when it is within two blocks of the target.
  - Fails if the follower receives no new block for five minutes, or is no closer to the tip after 30 minutes.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  check_mode:
    support: full
    details:
      - In check mode, the module polls once and does not wait.
  diff_mode:
    support: N/A
    details:
      - This action does not modify state.
options:
  unit:
    description: Name of the follower's systemd unit, without the C(.service) suffix.
    type: str
    required: true
  target_height:
    description: Minimum height that the follower must reach.
    type: int
    required: true
  target_hash:
    description: Expected hash of the block at O(target_height). The module fails if the follower has a different block.
    type: str
    default: ''
  timeout:
    description: Timeout in seconds. With V(0), the module waits as long as the follower keeps catching up.
    type: int
    required: true
  new_member:
    description:
      - Also fail if the follower receives blocks only from the DA layer, and look for blocks in its store that are not
        the parent of the next block.
      - If the follower has already pruned the block at O(target_height), O(target_hash) is not compared.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Wait for the follower to sync
  evnode.sequencer_ha.follow_progress:
    unit: ev-node
    target_height: "{{ hostvars['node-1'].chain.status.height }}"
    timeout: 3600
"""

RETURN = r"""
height:
  description: The follower's final height. V(null) in check mode if the follower does not respond.
  returned: success
  type: int
target:
  description: The final target height.
  returned: success
  type: int
unlinked_blocks:
  description: Header digests, by height, of the follower's blocks that are not the parent of its next block.
  returned: success, if O(new_member=true)
  type: dict
seconds:
  description: Elapsed time in seconds.
  returned: success
  type: float
"""
