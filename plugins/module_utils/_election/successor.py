# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the member that the guard or the watch service asks to take over leadership.

Raft would elect any member with a complete log, even one whose node crash-loops or lacks blocks.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence

from .._node.http_client import HttpError, request
from .._node.lag import MAX_LAG_BLOCKS
from .._node.raft_probe import check_running
from .._system.errors import HaError
from .._system.host_port import host_of, join_address
from .._system.wait import SYSTEM_CLOCK, Clock

POLL_INTERVAL_S = 1.0  # shorter than the unit's restart delay, so that no restart is missed
IN_SYNC_ROUTE = "/in-sync"
_MAX_MISSING_ENTRIES = 3 * MAX_LAG_BLOCKS
"""Three for each block. The logs are compared while no block is produced, so the block time does not matter."""
_STABLE_S = 60.0
"""A member that has responded for this long is as good as one that never failed."""
_TIMEOUT_S = 0.5


class Successors:
    """Monitors the other members. Call ``poll`` every ``POLL_INTERVAL_S`` seconds, and ``choose`` from any thread."""

    def __init__(self, addresses: Sequence[str], watch_port: int = 0, clock: Clock = SYSTEM_CLOCK) -> None:
        """``addresses``: their Raft addresses. ``watch_port``: the port of their watch services, 0 without one."""
        self._watch_port, self._clock = watch_port, clock
        self._failed_at = dict.fromkeys(addresses, -math.inf)
        self._lags = dict.fromkeys(addresses, False)
        self._asked_at_height: dict[str, int] = {}

    def poll(self) -> None:
        """Record which members are not running, and which report that their node lags."""
        for address in self._failed_at:
            try:
                check_running(address, timeout=_TIMEOUT_S)
            except HaError:
                self._failed_at[address] = self._clock.monotonic()
            else:
                self._lags[address] = self._reports_lag(address)

    def choose(self, indexes: Mapping[str, int], height: int) -> str | None:
        """Return the best of the members whose last Raft ``indexes`` are given; None if there are none.

        Of equally good members, it is the first one that was not yet chosen at this ``height`` of the local node:
        without a watch port, a failed attempt is the only sign that a member's node lags.
        """
        now, min_index = self._clock.monotonic(), max(indexes.values(), default=0) - _MAX_MISSING_ENTRIES

        def rank(address: str) -> tuple[bool, float, int, bool]:
            is_in_sync = indexes[address] >= min_index and not self._lags[address]
            stable_s = min(now - self._failed_at[address], _STABLE_S)
            return is_in_sync, stable_s, indexes[address], self._asked_at_height.get(address) != height

        successor = max(indexes, key=rank, default=None)
        if successor:
            if self._asked_at_height.get(successor) == height:
                self._asked_at_height = {}  # each has had its turn
            self._asked_at_height[successor] = height
        return successor

    def _reports_lag(self, address: str) -> bool:
        """A watch service that is off, or of a release without this route, says nothing about its node."""
        if not self._watch_port:
            return False
        url = f"http://{join_address(host_of(address), self._watch_port)}{IN_SYNC_ROUTE}"
        try:
            return request(url, timeout=_TIMEOUT_S, max_bytes=1 << 16).status == 503
        except HttpError:
            return False
