# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide when to restart a full node that lacks the last block of a stopped cluster.

ev-node asks up to four of its peers for their newest block once, when it starts. After that, only the broadcast of a
new block makes it fetch missing ones. One restart may not be enough: the node may ask only peers that lack the block,
or accept a lower one on which two thirds of them agree.
"""

from __future__ import annotations

MIN_DELAY_S = 0.3
"""A node opens its RPC port before it asks its peers, so it needs this long to show that it got nothing."""
MIN_REPEAT_DELAY_S = 2.0
"""A restarted node that was not connected in time asks again after 1 s. Another restart would only interrupt that."""
EXECUTION_DELAY_S = 2.0
"""Added if the node has a header above its height. It is then executing that block, unless it lacks the data."""


class RefetchTimer:
    def __init__(self, block_time_s: float) -> None:
        # A node does not ask while its newest block is less than three block times old. One has passed already.
        self._delay_s = max(MIN_DELAY_S, 2 * block_time_s)
        self._progress: tuple[int, int] | None = None
        self._progress_at = 0.0

    def is_due(self, height: int, header_height: int, now: float) -> bool:
        """Record a response of the node, and return whether to restart it now."""
        if (height, header_height) != self._progress:
            self._progress, self._progress_at = (height, header_height), now
        delay_s = self._delay_s
        if header_height > height:
            delay_s += EXECUTION_DELAY_S
        if now - self._progress_at < delay_s:
            return False
        # The delay doubles, so that a node that is only slow gets the time that it needs.
        self._progress, self._delay_s = None, max(MIN_REPEAT_DELAY_S, 2 * self._delay_s)
        return True
