# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Have another member lead where this one leads and makes no block.

ev-node elects members by their Raft log. One whose execution client hangs or lags, or that was elected while it waited
for its peers, leads without making a block, and the chain stands still. A new election costs two block times, and is as
safe as any other: the old leader steps down before the new one has its votes.
"""

from __future__ import annotations

import contextlib
import math
import typing as t

from .._node.execution import ExecutionClient
from .._node.raft_probe import ask, stand_for_election
from .._node.rpc import NodeClient
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock

LOOK_S = 0.5
MAX_LAG = 5
"""How many blocks a node or its client may be behind and still counts as level."""
_GRACE_S = 6.0
"""Seconds beyond two block intervals for a leader without a known obstacle: ev-node may wait so long for a peer."""
_IMPAIRED_GRACE_S = 1.0
_HICCUP_S = 1.5
"""For how long an obstacle has to last. On an idle lazy chain the newest block is old even without one."""
_FADING = 0.9
"""How much of a slow block's time still counts one block later."""
_FIRST_PAUSE_S, _LONGEST_PAUSE_S = 15.0, 3600.0
"""Seconds between two elections that this host calls for without a block in between. They double each time."""


class Cluster(t.NamedTuple):
    """What a member has to know of its cluster."""

    node_id: str
    """Of this member. Every cluster has other ids, so nothing is done in a later one."""
    others: t.Sequence[str]
    """Raft addresses of the other members, the next one first."""
    block_time_s: float


class Standstill:
    """Watches the node of this host; ``look`` has to be called every ``LOOK_S`` seconds."""

    def __init__(
        self,
        cluster: Cluster,
        node: NodeClient,
        execution: ExecutionClient | None = None,
        clock: Clock = SYSTEM_CLOCK,
    ) -> None:
        self._cluster, self._node, self._execution, self._clock = cluster, node, execution, clock
        self._heights = (0, 0)
        """Of this node's newest block, and of the newest one that it knows of; 0 while it makes or gets new ones."""
        self._grown_at = self._elected_at = self._able_at = clock.monotonic()
        self._slowest_s = 0.0
        self._called_at, self._called_heights, self._pause_s = -math.inf, self._heights, 0.0

    def look(self) -> str:
        """Hand the leadership on if it is time; return a sentence about it, else an empty string."""
        now, block_time_s = self._clock.monotonic(), self._cluster.block_time_s
        try:
            height = int(self._node.state()["height"])
            if height != self._heights[0]:
                self._see(now, (height, 0))
            if now - self._grown_at > block_time_s:
                self._look_around(now, height)
                member = self._node.raft_node() or {}
                if not member.get("is_leader") or member.get("node_id") != self._cluster.node_id:
                    self._elected_at = now
        except HaError:
            self._grown_at = self._elected_at = now
            return ""
        stood_s = now - max(self._grown_at, self._elected_at)
        if stood_s <= block_time_s:
            self._able_at = now
            return ""
        obstacle = self._obstacle()
        # Where every member is slow, an election only adds to it. So a leader gets longer than the last blocks took.
        patience_s = max(2 * self._cluster.block_time_s + _IMPAIRED_GRACE_S, 2 * self._slowest_s)
        if obstacle:
            is_due = now - self._able_at >= _HICCUP_S
        else:
            self._able_at = now
            # Where no member can make a block, each one leads for longer than the one before it. Until every member has
            # led once there is hardly more patience: several may have been elected while they waited for their peers.
            stood_before_s = min((self._elected_at - self._grown_at) / len(self._cluster.others), _LONGEST_PAUSE_S)
            patience_s = max(patience_s, 2 * self._cluster.block_time_s + _GRACE_S, stood_before_s)
            is_due = stood_s >= patience_s and not self._is_on_time()
        return self._hand_on(now, stood_s, obstacle) if is_due and stood_s >= patience_s else ""

    def _look_around(self, now: float, height: int) -> None:
        """Compare with what the node has heard from its peers since the last look without a new block."""
        with contextlib.suppress(HaError):
            heights = height, max(height, int(self._node.p2p_head()["height"]))
            if self._heights[1] not in (0, heights[1]):
                self._see(now, heights)
            self._heights = heights

    def _see(self, now: float, heights: tuple[int, int]) -> None:
        self._slowest_s = max(now - self._grown_at, _FADING * self._slowest_s)
        self._heights, self._grown_at = heights, now

    def _hand_on(self, now: float, stood_s: float, obstacle: str) -> str:
        """Have another member stand for election, unless this host did so lately and no block was made since."""
        if self._heights != self._called_heights:
            self._pause_s = 0.0
        successor = self._successor() if now - self._called_at >= self._pause_s else ""
        if not successor:
            return ""
        self._pause_s = min(max(2 * self._pause_s, _FIRST_PAUSE_S), _LONGEST_PAUSE_S)
        self._called_at, self._called_heights = now, self._heights
        reason = f"This member has led for {stood_s:.0f} s without producing a block{obstacle and f': {obstacle}'}."
        try:
            stand_for_election(successor)
        except HaError as exc:
            return f"{reason} Leadership transfer to {successor} failed: {exc.message}"
        return f"{reason} {successor} was asked to take over leadership."

    def _is_on_time(self) -> bool:
        """Tell whether the node takes its newest block for recent enough; a lazy chain makes one only now and then."""
        try:
            return self._node.ready()[0]
        except HaError:
            return True

    def _obstacle(self) -> str:
        """Return why this member cannot make the next block, empty if nothing is known."""
        height, chain_height = self._heights
        if chain_height > height + MAX_LAG:
            return f"its node is at height {height} of {chain_height}"
        if self._execution:
            try:
                client_height = int(self._execution.block(None)["height"])
            except HaError:
                return "its execution client does not respond"
            if client_height < chain_height - MAX_LAG:
                return f"its execution client is at height {client_height} of {chain_height}"
        return ""

    def _successor(self) -> str:
        """Return the next member with the longest Raft log, since no other one would get the votes."""
        indexes = {}
        for address in self._cluster.others:
            with contextlib.suppress(HaError):
                indexes[address] = ask(address).last_index
        return max(indexes, key=lambda address: indexes[address], default="")
