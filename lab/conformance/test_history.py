# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection computes block hashes itself, to detect orphaned blocks."""

from __future__ import annotations

import base64

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.header_hash import header_hash

from .node import Bench


def test_computed_hash_matches_the_parent_hash_of_the_next_block(bench: Bench) -> None:
    node = bench.sequencer()
    node.start()
    top = node.wait_height(5)
    for height in range(1, top):
        parent = base64.b64decode(node.parent_hash(height + 1)).hex()
        assert header_hash(node.header(height)["header"]) == parent, height
    assert node.stop() == 0
