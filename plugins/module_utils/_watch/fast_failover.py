# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Have this member lead as soon as the leader's process or host is gone.

Raft replaces a silent leader after the heartbeat time-out. That is 2 to 4 s after a migration, because the first leader
goes on for 2 s without a quorum, and twice as much where the first votes are refused. This service waits for a late
block and a silent port instead. The election is as safe as any other: a leader without a quorum completes no block.

A leader that has lost its quorum has to end before it can vote again, see ``_let_node_end``.
"""

from __future__ import annotations

import contextlib
import math
import typing as t

from .._node.raft_probe import ask, has_leader, has_no_leader, stand_again, stand_for_election
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock

if t.TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from .._node.rpc import NodeClient

LOOK_S = 0.25
_LATE_S = 0.25
"""How late a block has to be: this long after the time in which one is made."""
_LEAST_PATIENCE_S, _INDEX_S = 0.4, 0.2
"""Seconds that a member gets for an answer: to be taken for gone, and to be left out of an election."""
_TRIPS = 4
"""How many times as long as usual a member may need for an answer."""
_MEASURED_EVERY_S = 5.0
"""How often that time is measured: a member may start while its network is slow."""
_ELECTED_S, _OTHER_S = 5.0, 2.0
"""Seconds without a look after an election, as ev-node needs up to 3 s for its first block as a leader, and after a
member was gone that does not lead."""
_CALM_S = 0.75
"""Seconds, or part of a block time if that is less, without a look after a block."""
_ENDING_S = 1.0
"""Seconds between two looks for silent members while the node of this one ends."""
_VOTES_S, _LONGEST_VOTES_S = 0.1, 0.5
"""How long the first election may take, and how much of it the distance of the members."""
_ADDED = 1
"""How many blocks of its Raft log a node may lack: ev-node adds that many to its store when it is elected."""
_MOST_LOST = 4
"""How many elections may get lost: a member keeps three connections to each other one."""
_PRE_VOTE_WINDOW_S = 5.0
"""How long pre-votes are sent after a sign of a failure. By then Raft's own heartbeat timeout has expired."""


class Succession:
    """Watches the leader from a follower; ``look`` has to be called every ``LOOK_S`` seconds."""

    def __init__(
        self,
        node_id: str,
        members: Mapping[str, str],
        block_time_s: float,
        node: NodeClient,
        clock: Clock = SYSTEM_CLOCK,
        *,
        let_go: Callable[..., None] = lambda *_members, **_ends: None,
        logged_height: Callable[[], int] = lambda: 0,
        is_lazy: bool = False,
    ) -> None:
        """``members``: the Raft address of every member by its node id; ``node_id`` is this one's.

        ``let_go`` gets the node ids of members that are silent, and whether this node ends, see ``gone_peer``.
        ``logged_height`` returns the height of the newest block in this member's Raft log, 0 if that is unknown.
        ``is_lazy``: the chain runs in lazy mode, so a late block is no sign of a failure.
        """
        self._node_id, self._own_address = node_id, members[node_id]
        self._others = {other: address for other, address in members.items() if other != node_id}
        self._block_time_s, self._node, self._clock = block_time_s, node, clock
        self._let_go, self._logged_height = let_go, logged_height
        self._height, self._grown_at, self._rests_until = 0, clock.monotonic(), 0.0
        self._trips_s: dict[str, float] = {}
        """How long each member took for an answer while blocks were made."""
        self._measured_at = -math.inf
        self._index = 0
        """The last index in this member's Raft log when it had a block first; a new cluster begins anew."""
        self._gone = ""
        """The leader that did not answer at the last look."""
        self._term = 0
        """The Raft term at that look."""
        self._has_run = False
        """Whether the process that listens at the Raft port has answered over RPC."""
        self._is_lazy = is_lazy
        self._pre_votes_until = -math.inf
        self._known_term: int | None = None
        self._known_silent: set[str] = set()
        """The term and the unresponsive members that pre-votes have already been sent for."""

    def look(self) -> str:
        """Stand for election if the leader is gone and this member is the next one; return a sentence about it."""
        now = self._clock.monotonic()
        if now - self._grown_at < _CALM_S * min(1.0, self._block_time_s):
            return ""
        try:
            height = int(self._node.state()["height"])
        except HaError:
            self._has_run = self._has_run and _answers(self._own_address, _LEAST_PATIENCE_S)
            if self._has_run and now >= self._rests_until:
                self._let_node_end(now)
            return ""
        self._has_run = True
        try:
            return self._judge(height, now)
        except HaError:
            return ""

    def _judge(self, height: int, now: float) -> str:
        if height != self._height:
            self._height, self._grown_at, self._gone = height, now, ""
            self._known_silent = set()
            if not self._is_lazy:
                self._pre_votes_until = now + self._block_time_s + _LATE_S + _PRE_VOTE_WINDOW_S
            self._measure(now)
            return ""
        if now - self._grown_at <= self._block_time_s + _LATE_S or now < self._rests_until:
            return ""
        if not self._suspects_failure(now):
            return ""
        gone_before, self._gone = self._gone, ""
        self._gone = self._find_gone_leader(now)
        # Asked twice, because a single packet can get lost.
        if not self._gone or self._gone != gone_before:
            self._term = ask(self._own_address).term if self._gone else 0
            return ""
        if not self._is_next():
            return ""
        self._let_go(self._gone)
        self._rests_until = now + _ELECTED_S
        event = ""
        # A leader that is asked to stand steps down, and its process ends. With another term Raft was quicker.
        if ask(self._own_address).term == self._term:
            stand_for_election(self._own_address, has_log=True)
            event = (
                f"The leader {self._gone} does not respond and no block was produced, so this member started an "
                "election."
            )
        self._await_leader()
        return event

    def _suspects_failure(self, now: float) -> bool:
        """Return whether there is a reason to check the leader with pre-votes.

        Raft logs a warning for each pre-vote that it rejects, which would flood the journal of an idle or stalled
        chain. ``ask`` is not logged, so it polls for a new term and for members that stop or resume responding.
        """
        if self._gone or now < self._pre_votes_until:
            return True
        term = ask(self._own_address).term
        silent = {other for other in self._trips_s if not self._answers(other)}
        has_changed = silent != self._known_silent or self._known_term not in (None, term)
        self._known_term, self._known_silent = term, silent
        if has_changed:
            self._pre_votes_until = self._clock.monotonic() + _PRE_VOTE_WINDOW_S
        return has_changed

    def _await_leader(self) -> None:
        """Wait until the members have a leader, and stand again where an election had no winner.

        The first requests for votes go over connections that a restart of the other member has closed, and are lost.
        The member with the longest log may have changed. Raft itself stands again after up to 4 s.
        """
        patience_s = max(_VOTES_S, min(_TRIPS * max(self._trips_s.values(), default=0.0), _LONGEST_VOTES_S))
        for _lost in range(_MOST_LOST):
            self._clock.sleep(patience_s)
            if not self._hears_nobody():
                return
            if self._is_next():
                stand_again(self._own_address, ask(self._own_address).term + 1)
            patience_s *= 2

    def _let_node_end(self, now: float) -> None:
        """Let go of silent members, as this member's node has closed its RPC and its Raft port is still open.

        A leader that has lost its quorum ends, and comes back as a follower. Until then it does not vote, and
        hashicorp/raft waits up to 10 s on the way for a member that stands still or is cut off. A node that starts has
        an open Raft port and no RPC too, but needs these connections.
        """
        self._rests_until = now + _ENDING_S
        silent = [other for other in self._trips_s if not self._answers(other)]
        if silent:
            self._let_go(*silent, ends=True)

    def _measure(self, now: float) -> None:
        """Measure how long each member takes to answer. One that never did is not judged."""
        self._index = self._index or ask(self._own_address).last_index
        is_due = now - self._measured_at >= _MEASURED_EVERY_S
        for other, address in self._others.items():
            if is_due or other not in self._trips_s:
                began = self._clock.monotonic()
                if _answers(address, 1.0):
                    self._trips_s[other] = self._clock.monotonic() - began
        if is_due:
            self._measured_at = now

    def _answers(self, other: str) -> bool:
        return _answers(self._others[other], self._patience_s(other, _LEAST_PATIENCE_S))

    def _patience_s(self, other: str, least: float) -> float:
        return max(least, _TRIPS * self._trips_s.get(other, 0.0))

    def _find_gone_leader(self, now: float) -> str:
        """Return the member that leads by what this one knows, if it does not lead any more; else an empty string."""
        silent = []
        for other in self._trips_s:
            if self._answers(other):
                # It has been started again since.
                if self._follows(other) and has_no_leader(self._others[other], other):
                    return other
            elif self._follows(other):
                return other
            else:
                silent.append(other)
        if silent:
            # Raft was quicker. If this member leads now, or is elected next, it would wait for an answer of these.
            self._rests_until = now + _OTHER_S
            if self._hears_nobody():
                self._pre_votes_until = now + _PRE_VOTE_WINDOW_S
                self._let_go(*silent)
                self._await_leader()
            elif self._follows(self._node_id):
                self._let_go(*silent)
        return ""

    def _follows(self, member: str) -> bool:
        """Tell whether this is the member that leads, by what this one knows; it may be this one itself."""
        address = self._others.get(member, self._own_address)
        return has_leader(self._own_address, member, address) and not self._hears_nobody()

    def _hears_nobody(self) -> bool:
        """Tell whether this member has no leader: then an election is under way."""
        return has_no_leader(self._own_address, self._node_id)

    def _is_next(self) -> bool:
        """Tell whether this member has the longest Raft log of a quorum, and is the first one of those that do.

        In a new cluster the handover says who leads first. A node that lags would lead without blocks that the others
        have. There the link is slow, and the leader not gone.
        """
        if self._logged_height() > self._height + _ADDED:
            return False
        logs = {self._node_id: ask(self._own_address).last_index}
        for other, address in self._others.items():
            if other != self._gone:
                with contextlib.suppress(HaError):
                    logs[other] = ask(address, timeout=self._patience_s(other, _INDEX_S)).last_index
        has_quorum = 2 * len(logs) > len(self._others) + 1
        is_first = min(logs, key=lambda member: (-logs[member], member)) == self._node_id
        return has_quorum and is_first and logs[self._node_id] >= self._index


def _answers(address: str, patience_s: float) -> bool:
    """Tell whether a member answers in time: one that stands still accepts connections all the same."""
    try:
        ask(address, timeout=patience_s)
    except HaError:
        return False
    return True
