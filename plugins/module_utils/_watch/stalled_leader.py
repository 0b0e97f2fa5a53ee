# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Transfer leadership if the local member is the leader but produces no blocks.

ev-node elects a leader by its Raft log alone. A member whose execution client hangs or lags, or that was elected while
it waited for its peers, leads without producing blocks. A new election costs two block times, and is as safe as any
other: the old leader steps down before the new one has its votes.
"""

from __future__ import annotations

import contextlib
import logging
import math
import typing as t

from .._election.leader_events import ELECTION
from .._election.successor import Successors
from .._node.execution import ExecutionClient
from .._node.lag import MAX_LAG_BLOCKS
from .._node.raft_probe import query_member, trigger_election
from .._node.rpc import NodeClient
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock
from .admission import Admission
from .paused_leader import Pause
from .slow_disk import ENTRIES_PER_BLOCK

POLL_INTERVAL_S = 0.5
_GRACE_S = 6.0
"""Added to two block times if the cause of a stall is unknown: ev-node may wait that long for a peer."""
_PEER_WAIT_S = 30.0
"""After this time, a new leader stops waiting for its peers, and includes what it has accepted meanwhile."""
_KNOWN_CAUSE_GRACE_S = 1.0
_MIN_CAUSE_DURATION_S = 1.5
"""How long a cause must persist. On an idle lazy chain, the newest block is old even without one."""
_SLOW_BLOCK_DECAY = 0.9
"""The fraction of a slow block's duration that still counts one block later."""
_MAX_SLOW_BLOCK_S = 60.0
_MAX_LATE_BLOCKS = 5  # as in the readiness check of a leader
_MIN_BACKOFF_S, _MAX_BACKOFF_S = 15.0, 3600.0
"""The delay between two elections that this host triggers without a block in between. It doubles each time."""

logger = logging.getLogger(__name__)


class Cluster(t.NamedTuple):
    """What a member knows about its cluster. Installed units contain these field names."""

    node_id: str
    """This member's. Every cluster has different IDs, so the service never acts in a later cluster."""
    others: t.Sequence[str]
    """Raft addresses of the other members, the next one first."""
    block_time_s: float


class _LogProgress:
    """Follows the Raft entries of a late block. On slow disks, they take longer together than a stall may last.

    Further entries are no progress: a leader that fails at each attempt keeps writing barriers.
    """

    def __init__(self, addresses: t.Sequence[str], clock: Clock) -> None:
        """``addresses``: the members' Raft ports. If one waits for its disk, the next has about the same log."""
        self._addresses, self._clock = addresses, clock
        self._indexes: list[int] = []
        self.grown_at = -math.inf

    def reset(self) -> None:
        self._indexes = []
        self.grown_at = -math.inf

    def poll(self) -> None:
        index = self._read_index()
        if index is None:
            return
        if not self._indexes:
            self._indexes.append(index)
        # A new leader writes one more entry.
        elif self._indexes[-1] < index <= self._indexes[0] + ENTRIES_PER_BLOCK + 1:
            self._indexes.append(index)
            self.grown_at = self._clock.monotonic()

    def _read_index(self) -> int | None:
        for address in self._addresses:
            with contextlib.suppress(HaError):
                return query_member(address).last_index
        return None


class StalledLeaderMonitor:
    """Monitors the local node. Call ``poll`` every ``POLL_INTERVAL_S`` seconds."""

    def __init__(
        self,
        cluster: Cluster,
        node: NodeClient,
        execution: ExecutionClient | None = None,
        clock: Clock = SYSTEM_CLOCK,
        *,
        successors: Successors | None = None,
        is_lazy: bool = False,
        has_early_clients: t.Callable[[], bool] = lambda: False,
        admission: Admission | None = None,
        check_pause: t.Callable[[int], Pause | None] = lambda _height: None,
        raft_address: str | None = None,
    ) -> None:
        self._admission, self._check_pause = admission or Admission(clock), check_pause
        self._is_lazy, self._has_early_clients = is_lazy, has_early_clients
        self._successors = successors or Successors(cluster.others, clock=clock)
        self._cluster, self._node, self._execution, self._clock = cluster, node, execution, clock
        self._heights = (0, 0)
        """This node's height, and the highest one that it knows of, which is 0 while new blocks keep arriving."""
        self._grown_at = self._elected_at = self._healthy_at = clock.monotonic()
        self._log = _LogProgress([raft_address, *cluster.others] if raft_address else [], clock)
        self._longest_s = self._slowest_s = 0.0
        """The longest recent block interval, and the longest that was no outage."""
        self._triggered_at, self._triggered_heights, self._backoff_s = -math.inf, self._heights, 0.0

    def poll(self) -> None:
        """Transfer leadership if the stall has lasted too long."""
        now, block_time_s = self._clock.monotonic(), self._cluster.block_time_s
        try:
            height = self._node.poll_height()
            if height != self._heights[0]:
                self._record_progress(now, (height, 0))
            if now - self._grown_at > block_time_s:
                self._check_peer_height(now, height)
                member = self._node.raft_node() or {}
                if not member.get("is_leader") or member.get("node_id") != self._cluster.node_id:
                    self._elected_at = now
        except HaError:
            self._grown_at = self._elected_at = now
            return
        stalled_s = now - max(self._grown_at, self._elected_at)
        if stalled_s <= block_time_s:
            self._healthy_at = now
            self._log.reset()
            return
        cause = self._find_cause()
        if not cause and (pause := self._check_pause(height)):
            if pause.successors:
                self._transfer_leadership(now, now - self._grown_at, 0.0, pause.cause, pause.successors)
            self._elected_at = self._healthy_at = now  # a stall can only begin after the pause
            return
        # If every member is slow, an election only adds delay. So a leader gets longer than the last blocks took.
        timeout_s = max(2 * self._cluster.block_time_s + _KNOWN_CAUSE_GRACE_S, 2 * self._slowest_s)
        if cause:
            is_due = now - self._healthy_at >= _MIN_CAUSE_DURATION_S
        else:
            self._healthy_at = now
            # If no member can produce blocks, each leader gets longer than the previous one. That begins with this
            # host's second attempt: before it, the time may have passed without a quorum.
            stalled_before_s = 0.0
            if self._backoff_s and self._heights == self._triggered_heights:
                stalled_before_s = min(
                    (self._elected_at - self._grown_at) / len(self._cluster.others), 2 * self._backoff_s, _MAX_BACKOFF_S
                )
            timeout_s = max(timeout_s, 2 * self._cluster.block_time_s + _GRACE_S, stalled_before_s)
            self._log.poll()
            is_writing = now - self._log.grown_at < timeout_s
            is_due = stalled_s >= timeout_s and not is_writing and not self._is_on_time(now)
            if is_due and self._has_early_clients():
                timeout_s += _PEER_WAIT_S
        if is_due and stalled_s >= timeout_s:
            self._transfer_leadership(now, stalled_s, timeout_s, cause, self._cluster.others)

    def _check_peer_height(self, now: float, height: int) -> None:
        """Count it as progress if the peers' height has grown since the last poll without a new block."""
        with contextlib.suppress(HaError):
            heights = height, max(height, int(self._node.p2p_head()["height"]))
            if self._heights[1] not in (0, heights[1]):
                self._record_progress(now, heights)
            self._heights = heights

    def _record_progress(self, now: float, heights: tuple[int, int]) -> None:
        interval_s = min(now - self._grown_at, _MAX_SLOW_BLOCK_S)
        # One long interval may be an outage. It counts as far as this member has led, or an earlier one was as long.
        slow_s = min(interval_s, max(now - self._elected_at, self._longest_s))
        self._slowest_s = max(slow_s, _SLOW_BLOCK_DECAY * self._slowest_s)
        self._longest_s = max(interval_s, _SLOW_BLOCK_DECAY * self._longest_s)
        self._heights, self._grown_at = heights, now
        self._log.reset()

    def _transfer_leadership(
        self, now: float, stalled_s: float, timeout_s: float, cause: str | None, candidates: t.Sequence[str]
    ) -> None:
        """Ask another member to start an election, unless this host is backing off."""
        if self._heights != self._triggered_heights:
            self._backoff_s = 0.0
        successor = self._choose_successor(candidates) if now - self._triggered_at >= self._backoff_s else None
        if not successor or not self._admission.try_transfer(timeout_s):
            return
        self._backoff_s = min(max(2 * self._backoff_s, _MIN_BACKOFF_S), _MAX_BACKOFF_S)
        self._triggered_at, self._triggered_heights = now, self._heights
        details = f": {cause}" if cause else ""
        reason = f"This member has led for {stalled_s:.0f} s without producing a block{details}."
        try:
            trigger_election(successor)
        except HaError as exc:
            logger.error("%s Leadership transfer to %s failed: %s", reason, successor, exc.message)
        else:
            logger.warning("%s %s %s was asked to take over leadership.", ELECTION, reason, successor)

    def _is_on_time(self, now: float) -> bool:
        """Return whether the newest block is recent enough. Only the node knows that for a lazy chain.

        Otherwise it is not asked: a stalled leader can still have its follower's RPC server, which tolerates 15 s.
        """
        if not self._is_lazy:
            return now - self._grown_at <= _MAX_LATE_BLOCKS * self._cluster.block_time_s
        try:
            return self._node.ready()[0]
        except HaError:
            return True

    def _find_cause(self) -> str | None:
        """Return why this member cannot produce the next block, if that is known.

        The chain has stopped, so the tolerated lag does not depend on the block time.
        """
        height, chain_height = self._heights
        if chain_height > height + MAX_LAG_BLOCKS:
            return f"its node is at height {height} of {chain_height}"
        if self._execution:
            try:
                client_height = int(self._execution.block(None)["height"])
            except HaError:
                return "its execution client does not respond"
            # The node's height was read first, and a node stores only blocks that its client has executed.
            if client_height < max(height, chain_height - MAX_LAG_BLOCKS):
                return f"its execution client is at height {client_height} of {max(height, chain_height)}"
        return None

    def _choose_successor(self, candidates: t.Sequence[str]) -> str | None:
        """Return the best of the members that respond."""
        indexes = {}
        for address in candidates:
            with contextlib.suppress(HaError):
                indexes[address] = query_member(address).last_index
        return self._successors.choose(indexes, self._heights[0])
