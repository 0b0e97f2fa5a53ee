# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell whether the followers have had time to read all that the leader has submitted to the DA layer.

A leader never reads the DA layer, so a follower that is elected earlier keeps a frozen DA-included height. Followers
poll once per DA block time, and the leader submits every 1.25 DA block times. That leaves a short window before each
submission.
"""

from __future__ import annotations

import functools
import math

from .._node.da_progress import submitted_heights
from .._node.rpc import NodeClient, RpcError

_SUBMIT_INTERVAL = 1.25
"""In DA block times: the leader checks four times in each whether a whole one has passed."""


class DaWindow:
    """Counts time in blocks, because a submission includes the newest block."""

    def __init__(self, node: NodeClient, block_time_s: float, da_block_time_s: float) -> None:
        self._node = node
        self._blocks_per_poll = round(da_block_time_s / block_time_s, 6)
        self._has_transactions = functools.lru_cache(maxsize=None)(lambda height: bool(node.block(height)["txs"]))

    def is_open(self, height: int) -> bool:
        """Return whether a follower can be elected right after this block. Also True if that is unknown."""
        if self._blocks_per_poll * _SUBMIT_INTERVAL <= 1:
            return True  # each block is submitted and read before the next one
        read_height = height - 1 - math.ceil(self._blocks_per_poll)
        try:
            headers, data = submitted_heights(self._node)
            if headers > read_height:
                return False
            if data <= read_height:
                return True
            # The data height also passes empty blocks, without a submission.
            oldest = max(read_height - math.ceil(self._blocks_per_poll * _SUBMIT_INTERVAL), 0)
            return not any(self._has_transactions(each) for each in range(data, oldest, -1))
        except RpcError:
            return True
