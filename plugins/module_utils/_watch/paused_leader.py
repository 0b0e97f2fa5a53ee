# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a leader that has paused at its pending limit stays.

A new leader would pause too, and the transactions in the old one's queue would miss the chain. So an election helps
only if another member can publish, and this one cannot.
"""

from __future__ import annotations

import contextlib
import logging
import math
import typing as t

from .._node.http_client import HttpError, request
from .._node.pending_limit import SETTING, find_paused_height
from .._node.rpc import NodeClient, RpcError
from .._self_repair.pause_probe import FAILS, WORKS, read_result
from .._system.host_port import host_of, join_address
from .._system.wait import SYSTEM_CLOCK, Clock
from .config import WatchConfig

DA_ROUTE = "/da-works"
_TIMEOUT_S = 0.5
_POLL_INTERVAL_S = 1.0
_DA_BLOCK_S = 15.0
"""A DA node that has responded for this long without a new block is stuck."""
_CONFIRM_S = 4.0
"""Two rounds of tests, in which the other members would notice the same failure."""
_SETTLED_S = 15.0
"""By then every member has tested its DA node."""
_MAX_DECISION_AGE_S = 5.0

logger = logging.getLogger(__name__)


class PendingLimit(t.NamedTuple):
    """Installed units contain these field names."""

    blocks: int
    submit_timeout_s: float | None
    """How long a submission to a working DA node may take. None if the node's batching puts no limit on that."""
    resume_s: float
    """How long the first block after a pause may take."""


class Pause(t.NamedTuple):
    """``successors``: the Raft addresses of the members that should take over, and ``cause`` why."""

    successors: t.Sequence[str] = ()
    cause: str | None = None


def render_da_route(unit: str) -> tuple[int, str]:
    """Respond with the height of the pause in which this member's DA node has been found to work."""
    result = read_result(unit)
    return (200, f"{result.height}\n") if result and result.state == WORKS else (503, "not known\n")


class PausedLeader:
    """Call ``check`` while this member leads without producing a block, and ``is_settled`` from any thread."""

    def __init__(self, config: WatchConfig, node: NodeClient, clock: Clock = SYSTEM_CLOCK) -> None:
        self._config, self._node, self._clock = config, node, clock
        self._limit = PendingLimit(**config.pending_limit) if config.pending_limit else PendingLimit(0, None, 0.0)
        self._height: int | None = None
        self._began_at = self._seen_at = self._asked_at = -math.inf
        self._works_since: dict[str, float] = {}
        self._fails_since: float | None = None
        self._is_logged = False

    def check(self, height: int) -> Pause | None:
        """Return None unless the pending limit explains why there is no block after this height."""
        now = self._clock.monotonic()
        # A busy node is no reason to end a pause.
        with contextlib.suppress(RpcError):
            if find_paused_height(self._node, self._limit.blocks) != height:
                self._works_since = {}
                return Pause() if height == self._height and now - self._seen_at < self._limit.resume_s else None
            if height != self._height or now - self._seen_at > self._max_gap_s:
                self._height, self._began_at, self._is_logged = height, now, False
                self._works_since, self._fails_since = {}, None
            self._seen_at = now
        if height != self._height or now - self._seen_at > self._max_gap_s:
            return None
        if now - self._asked_at >= _POLL_INTERVAL_S:
            self._asked_at = now
            working = [address for address in self._config.others.values() if self._has_working_da(address, height)]
            self._works_since = {
                address: self._works_since.get(address, self._clock.monotonic()) for address in working
            }
        if cause := self._find_own_problem(height):
            return Pause(list(self._works_since), f"it has reached {SETTING}, and {cause}")
        if self.is_settled() and not self._is_logged:
            self._is_logged = True
            logger.warning(
                "This member has paused after block %d, because it has reached %s (%d). It stays the leader, because "
                "no other member's DA node is known to work.",
                height,
                SETTING,
                self._limit.blocks,
            )
        return Pause()

    def is_settled(self) -> bool:
        """Return whether this leader will stay until the DA layer is back, and so can take clients."""
        now = self._clock.monotonic()
        return now - self._seen_at <= self._max_gap_s and now - self._began_at >= _SETTLED_S and not self._works_since

    @property
    def _max_gap_s(self) -> float:
        """The stall monitor waits for a block time between two checks."""
        return _MAX_DECISION_AGE_S + float((self._config.cluster or {}).get("block_time_s") or 0)

    def _find_own_problem(self, height: int) -> str | None:
        """Only a test that began after another member's has succeeded counts: a shared DA node may just be back."""
        since = min(self._works_since.values(), default=math.inf)
        now, own = self._clock.monotonic(), read_result(self._config.unit)
        if not own or (own.height, own.state) != (height, FAILS):
            self._fails_since = None
        elif self._fails_since is None:
            self._fails_since = now
        if own and own.height == height and own.began_at > since:
            if self._fails_since is not None and now - self._fails_since >= _CONFIRM_S:
                return "its DA node fails the access test"
            if own.state != WORKS and own.began_at - since >= _DA_BLOCK_S:
                return "its DA node gets no new blocks"
        timeout_s = self._limit.submit_timeout_s
        if timeout_s and now - since >= timeout_s:
            return f"it has published nothing for {timeout_s:g} s although the DA layer works"
        return None

    def _has_working_da(self, address: str, height: int) -> bool:
        if not self._config.port:
            return False
        url = f"http://{join_address(host_of(address), self._config.port)}{DA_ROUTE}"
        try:
            reply = request(url, timeout=_TIMEOUT_S, max_bytes=1 << 16)
        except HttpError:
            return False
        return (reply.status, reply.body) == (200, b"%d\n" % height)
