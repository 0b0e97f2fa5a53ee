# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start an election as soon as the leader's process or host is gone.

Raft replaces an unresponsive leader after the heartbeat timeout. After a migration that is 2 to 4 s, because the first
leader continues for 2 s without a quorum, and twice as long if the first votes are rejected. This service waits for a
late block and a process that is not running instead. The election is as safe as any other: a leader without a quorum
cannot complete a block. A member that only waits for its disk is running.

A leader that has lost its quorum must exit before it can vote again, see ``_unblock_shutdown``.
"""

from __future__ import annotations

import contextlib
import logging
import math
import typing as t
from collections.abc import Callable, Mapping

from .._election.leader_events import ELECTION
from .._node.raft_probe import (
    RaftTimeoutError,
    check_running,
    has_leader,
    has_no_leader,
    query_member,
    retrigger_election,
    trigger_election,
)
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock
from .slow_disk import max_block_s

if t.TYPE_CHECKING:
    from .._node.rpc import NodeClient

POLL_INTERVAL_S = 0.25
_LATE_S = 0.25
"""A block is late this long after the block time has passed."""
_MIN_PROBE_TIMEOUT_S, _MIN_INDEX_TIMEOUT_S = 0.4, 0.2
"""The time without a response after which a member counts as gone, and after which it is left out of an election."""
_RTT_FACTOR = 4
"""How many times its usual response time a member may take."""
_RTT_INTERVAL_S = 5.0
"""How often response times are measured, because a member may start while its network is slow."""
_HOLDOFF_AFTER_ELECTION_S, _HOLDOFF_AFTER_FOLLOWER_LOSS_S = 5.0, 2.0
"""Pauses in polling. After an election, ev-node needs up to 3 s for its first block."""
_HOLDOFF_AFTER_BLOCK_S = 0.75
"""The pause in polling after a block: seconds, or that fraction of a block time if it is less."""
_SHUTDOWN_POLL_INTERVAL_S = 1.0
"""How often to check for unresponsive members while the local node shuts down."""
_MIN_VOTE_TIMEOUT_S, _MAX_VOTE_TIMEOUT_S = 0.1, 0.5
"""The limits of the first election's timeout, which grows with the RTT."""
_MAX_MISSING_BLOCKS = 1
"""How many blocks of its Raft log a node may lack: ev-node adds that many to its store when it is elected."""
_CANDIDATE_DELAY_S = 1.0
"""How long a member waits for each better candidate, whose node may lag or whose watch service may be off."""
_MAX_ELECTION_RETRIES = 4
"""A member keeps three connections to each peer, and each stale one can lose a vote request."""
_PRE_VOTE_WINDOW_S = 5.0
"""How long pre-votes are sent after a sign of a failure. By then Raft's own heartbeat timeout has expired."""

logger = logging.getLogger(__name__)


class FailoverMonitor:
    """Monitors the leader from a follower. Call ``poll`` every ``POLL_INTERVAL_S`` seconds."""

    def __init__(
        self,
        node_id: str,
        members: Mapping[str, str],
        block_time_s: float,
        node: NodeClient,
        clock: Clock = SYSTEM_CLOCK,
        *,
        disconnect: Callable[..., None] = lambda *_members, **_options: None,
        logged_height: Callable[[], int] = lambda: 0,
        is_lazy: bool = False,
    ) -> None:
        """``members``: the Raft address of every member by its node id; ``node_id`` is this one's.

        ``disconnect`` closes the connections to unresponsive members, see ``gone_peers.report_gone``.
        ``logged_height`` returns the height of the newest block in this member's Raft log, 0 if that is unknown.
        ``is_lazy``: the chain runs in lazy mode, so a late block is no sign of a failure.
        """
        self._node_id, self._own_address = node_id, members[node_id]
        self._others = {other: address for other, address in members.items() if other != node_id}
        self._block_time_s, self._node, self._clock = block_time_s, node, clock
        self._disconnect, self._logged_height = disconnect, logged_height
        self._height, self._grown_at, self._holdoff_until = 0, clock.monotonic(), 0.0
        self._rtts_s: dict[str, float] = {}
        """Each member's response time, measured while blocks were produced."""
        self._measured_at = -math.inf
        self._index = 0
        """This member's last Raft index at the first block that was seen. A new cluster's log starts below it."""
        self._gone: str | None = None
        """The leader that did not respond at the last poll."""
        self._gone_at = 0.0
        """When it first did not respond."""
        self._term = 0
        """The Raft term at that poll."""
        self._silent_since: dict[str, float] = {}
        """Since when a leader that is running has neither responded nor produced a block."""
        self._has_served_rpc = False
        """Whether the process that listens at the Raft port has ever responded to RPC."""
        self._is_lazy = is_lazy
        self._pre_votes_until = -math.inf
        self._known_term: int | None = None
        self._known_unresponsive: set[str] = set()
        """The term and the unresponsive members that pre-votes have already been sent for."""

    def poll(self) -> None:
        """Start an election if the leader is gone and this member is the best candidate."""
        now = self._clock.monotonic()
        if now - self._grown_at < _HOLDOFF_AFTER_BLOCK_S * min(1.0, self._block_time_s):
            return
        try:
            height = self._node.poll_height()
        except HaError:
            self._has_served_rpc = self._has_served_rpc and _responds(self._own_address, _MIN_PROBE_TIMEOUT_S)
            if self._has_served_rpc and now >= self._holdoff_until:
                self._unblock_shutdown(now)
            return
        self._has_served_rpc = True
        with contextlib.suppress(HaError):
            self._check_leader(height, now)

    def _check_leader(self, height: int, now: float) -> None:
        if height != self._height:
            self._height, self._grown_at, self._gone = height, now, None
            self._known_unresponsive = set()
            self._silent_since = {}
            if not self._is_lazy:
                self._pre_votes_until = now + self._block_time_s + _LATE_S + _PRE_VOTE_WINDOW_S
            self._measure_rtts(now)
            return
        if now - self._grown_at <= self._block_time_s + _LATE_S or now < self._holdoff_until:
            return
        if not self._suspects_failure(now):
            return
        gone_before, self._gone = self._gone, None
        self._gone = self._find_gone_leader(now)
        # Probed twice, because a single packet can get lost.
        if not self._gone or self._gone != gone_before:
            self._term, self._gone_at = query_member(self._own_address).term if self._gone else 0, now
            return
        if not self._is_best_candidate():
            return
        self._disconnect(self._gone)
        self._holdoff_until = now + _HOLDOFF_AFTER_ELECTION_S
        # A leader that is asked to start an election steps down and exits. A new term means that Raft was faster.
        if query_member(self._own_address).term == self._term:
            trigger_election(self._own_address, has_log=True)
            logger.warning(
                "%s The leader %s does not respond and no block was produced, so this member started an election.",
                ELECTION,
                self._gone,
            )
        self._wait_for_leader()

    def _suspects_failure(self, now: float) -> bool:
        """Return whether there is a reason to check the leader with pre-votes.

        Raft logs a warning for each pre-vote that it rejects, which would flood the journal of an idle or stalled
        chain. The other probes are not logged, so they poll for a new term and for members that stop or resume
        responding.
        """
        if self._gone or self._silent_since or now < self._pre_votes_until:
            return True
        term = query_member(self._own_address).term
        unresponsive = {other for other in self._rtts_s if not self._is_responsive(other)}
        has_changed = unresponsive != self._known_unresponsive or self._known_term not in (None, term)
        self._known_term, self._known_unresponsive = term, unresponsive
        if has_changed:
            self._pre_votes_until = self._clock.monotonic() + _PRE_VOTE_WINDOW_S
        return has_changed

    def _wait_for_leader(self) -> None:
        """Wait until the members have a leader, and retry an election that had no winner.

        The first vote requests are lost if they use connections that a restart of the other member has closed.
        The member with the longest log may have changed. Raft itself retries after up to 4 s.
        """
        timeout_s = max(
            _MIN_VOTE_TIMEOUT_S, min(_RTT_FACTOR * max(self._rtts_s.values(), default=0.0), _MAX_VOTE_TIMEOUT_S)
        )
        for _attempt in range(_MAX_ELECTION_RETRIES):
            self._clock.sleep(timeout_s)
            if not self._is_leaderless():
                return
            if self._is_best_candidate():
                retrigger_election(self._own_address, query_member(self._own_address).term + 1)
            timeout_s *= 2

    def _unblock_shutdown(self, now: float) -> None:
        """Disconnect unresponsive members while the local node has closed its RPC port but not its Raft port.

        A leader that has lost its quorum exits, and comes back as a follower. Until then it does not vote, and during
        its shutdown hashicorp/raft waits up to 10 s for a frozen or partitioned member. A node that is starting also
        has only its Raft port open, but needs these connections.
        """
        self._holdoff_until = now + _SHUTDOWN_POLL_INTERVAL_S
        unresponsive = [other for other in self._rtts_s if not self._is_responsive(other)]
        if unresponsive:
            self._disconnect(*unresponsive, is_shutting_down=True)

    def _measure_rtts(self, now: float) -> None:
        """Measure each member's response time. A member that has never responded never counts as gone."""
        self._index = self._index or query_member(self._own_address).last_index
        is_due = now - self._measured_at >= _RTT_INTERVAL_S
        for other, address in self._others.items():
            if is_due or other not in self._rtts_s:
                began = self._clock.monotonic()
                if _responds(address, 1.0):
                    self._rtts_s[other] = self._clock.monotonic() - began
        if is_due:
            self._measured_at = now

    def _is_responsive(self, other: str) -> bool:
        return _responds(self._others[other], self._scale_timeout(other, _MIN_PROBE_TIMEOUT_S))

    def _scale_timeout(self, other: str, min_timeout_s: float) -> float:
        return max(min_timeout_s, _RTT_FACTOR * self._rtts_s.get(other, 0.0))

    def _find_gone_leader(self, now: float) -> str | None:
        """Return the member that the local node follows, if it no longer leads."""
        unresponsive = []
        for other in self._rtts_s:
            if self._is_responsive(other):
                if not self._follows(other):
                    self._silent_since.pop(other, None)
                elif self._has_stopped_leading(other, now):
                    return other
            elif self._follows(other):
                return other
            else:
                self._silent_since.pop(other, None)
                unresponsive.append(other)
        if unresponsive:
            # Raft was faster. If this member leads now, or is elected next, it would wait for these to respond.
            self._holdoff_until = now + _HOLDOFF_AFTER_FOLLOWER_LOSS_S
            if self._is_leaderless():
                self._pre_votes_until = now + _PRE_VOTE_WINDOW_S
                self._disconnect(*unresponsive)
                self._wait_for_leader()
            elif self._follows(self._node_id):
                self._disconnect(*unresponsive)
        return None

    def _has_stopped_leading(self, leader: str, now: float) -> bool:
        """Return whether a leader that is running has restarted, or has been silent for longer than on a slow disk."""
        try:
            has_restarted = has_no_leader(self._others[leader], leader)
        except RaftTimeoutError:
            return now - self._silent_since.setdefault(leader, now) > max_block_s(self._block_time_s)
        self._silent_since.pop(leader, None)
        return has_restarted

    def _follows(self, member: str) -> bool:
        """Return whether the local node considers this member the leader. It may be the local member itself."""
        address = self._others.get(member, self._own_address)
        return has_leader(self._own_address, member, address) and not self._is_leaderless()

    def _is_leaderless(self) -> bool:
        """Return whether this member has no leader, which means that an election is in progress."""
        return has_no_leader(self._own_address, self._node_id)

    def _is_best_candidate(self) -> bool:
        """Return whether this member has the longest Raft log of a quorum, and its turn among those that do has come.

        In a new cluster, the handover chooses the first leader. A lagging node would lead without blocks that the
        others have, and its lag points to a slow link rather than a dead leader.
        """
        if self._logged_height() > self._height + _MAX_MISSING_BLOCKS:
            return False
        logs = {self._node_id: query_member(self._own_address).last_index}
        for other, address in self._others.items():
            if other != self._gone:
                with contextlib.suppress(HaError):
                    logs[other] = query_member(
                        address, timeout=self._scale_timeout(other, _MIN_INDEX_TIMEOUT_S)
                    ).last_index
        has_quorum = 2 * len(logs) > len(self._others) + 1
        candidates = sorted(member for member, index in logs.items() if index == max(logs.values()))
        waited_s = self._clock.monotonic() - self._gone_at if self._gone else 0.0
        is_its_turn = self._node_id in candidates[: 1 + int(waited_s / _CANDIDATE_DELAY_S)]
        return has_quorum and is_its_turn and logs[self._node_id] >= self._index


def _responds(address: str, timeout_s: float) -> bool:
    """Return whether a member's process responds in time. This does not wait for its disk."""
    try:
        check_running(address, timeout=timeout_s)
    except HaError:
        return False
    return True
