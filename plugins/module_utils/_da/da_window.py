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
from .._system.wait import Clock

_SUBMIT_INTERVAL = 1.25
"""In DA block times: the leader checks four times in each whether a whole one has passed."""
_JITTER_S = 0.03


class DaWindow:
    """Finds the window in the submitted heights, and predicts it from the times at which ``poll`` saw them change."""

    def __init__(self, node: NodeClient, clock: Clock, block_time_s: float, da_block_time_s: float) -> None:
        self._node, self._clock, self._poll_interval_s = node, clock, da_block_time_s
        self._blocks_per_poll = round(da_block_time_s / block_time_s, 6)
        self._has_transactions = functools.lru_cache(maxsize=None)(lambda height: bool(node.block(height)["txs"]))
        self._submitted: tuple[int, int] | None = None
        self._watched_since = math.inf
        self._headers_at: float | None = None
        self._data_at: float | None = None
        self.period_s = da_block_time_s * _SUBMIT_INTERVAL
        self._is_always_open = self._blocks_per_poll * _SUBMIT_INTERVAL <= 1
        """Each block is submitted and read before the next one."""

    def poll(self) -> None:
        """Read the submitted heights, and note the time of new submissions."""
        if self._is_always_open:
            return
        try:
            (headers, data), now = submitted_heights(self._node), self._clock.monotonic()
            old_headers, old_data = self._submitted or (headers, data)
            if self._has_data(old_data, data):
                self._data_at = now
        except RpcError:
            self._submitted, self._watched_since, self._headers_at, self._data_at = None, math.inf, None, None
            return
        if headers > old_headers:
            self._headers_at = now
        self._submitted, self._watched_since = (headers, data), min(self._watched_since, now)

    def is_open(self, height: int, elect_at: float) -> bool:
        """Return whether a follower can be elected at ``elect_at``, after this block. Also True if that is unknown.

        A submission includes the newest block, so its height limits its age. ``poll`` may know that it is older.
        """
        read_height = height - 1 - math.ceil(self._blocks_per_poll)
        oldest = max(read_height - math.ceil(self._blocks_per_poll * _SUBMIT_INTERVAL), 0)
        if not self._submitted:
            return True
        headers, data = self._submitted
        if headers > read_height and not self._is_read(self._headers_at, elect_at):
            return False
        try:
            return data <= read_height or self._is_read(self._data_at, elect_at) or not self._has_data(oldest, data)
        except RpcError:
            return True

    def has_seen_both(self) -> bool:
        """Return whether ``poll`` has seen a submission of headers and one of data, or needs none."""
        return self._is_always_open or (self._headers_at is not None and self._data_at is not None)

    def will_be_open(self, elect_at: float, last_transaction_at: float) -> bool:
        """Predict ``is_open``, given the time of the last block with transactions."""
        # If a submission coincides with a block, the window is at that block or at the next. Aim at the first.
        early_at = elect_at - _JITTER_S
        if self._headers_at is not None and (early_at - self._headers_at) % self.period_s < self._poll_interval_s:
            return False
        if self._data_at is None:
            return True
        periods = min(
            math.ceil((last_transaction_at + _JITTER_S - self._data_at) / self.period_s),
            math.floor((elect_at + _JITTER_S - self._data_at) / self.period_s),
        )
        return elect_at - (self._data_at + periods * self.period_s) >= self._poll_interval_s + _JITTER_S

    def _is_read(self, submitted_at: float | None, elect_at: float) -> bool:
        return elect_at - (self._watched_since if submitted_at is None else submitted_at) >= self._poll_interval_s

    def _has_data(self, after: int, last: int) -> bool:
        """The data height also passes empty blocks, without a submission."""
        return any(self._has_transactions(height) for height in range(last, after, -1))
