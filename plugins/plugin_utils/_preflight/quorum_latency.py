# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that members are close enough for a new leader to see the last block of the old one."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator
from itertools import permutations

from .._config.timings import SEND, TimingError, duration_ms, first_poll_ms
from .._findings.finding import WARN, Finding, declare_rule
from .._run.members import quorum
from .evidence import Evidence, raft_timings


class CommitLatency(t.NamedTuple):
    """How long a new leader waits for a follower: two RTTs, and a write to the slower of their disks."""

    total_ms: float
    follower: str
    rtt_ms: float
    write_ms: float


DISTANT_QUORUM = declare_rule(
    "distant-quorum",
    WARN,
    why="If the leader fails while its last block is being replicated, the next leader can produce a second block at "
    "the same height. The guard service then transfers leadership. With three members that takes 5 to 10 s, and with "
    "a block time below 0.5 s it may be too late. A new leader reads its Raft state once, 50 ms after its election "
    "or after a quarter of `raft.send_timeout`, whichever is shorter. The last block must be committed by then. That "
    "takes two round trips to a quorum and one disk write, which limits the RTT between members to about 20 ms.",
    evidence="the minimum of 20 RTT samples between members and the write latency of their Raft disks, for every "
    "combination of failed leader and new leader.",
    message="High latency to a quorum can cause an orphaned block after a failover. A new leader needs {expected}, "
    "but it takes {found}",
    remedy="reduce the RTT between the members, at least between enough of them to form a quorum after any one "
    "fails. A longer node.block_time makes the problem less likely",
)


def check_quorum_latency(evidence: Evidence) -> Iterator[Finding]:
    """Check for each member whether it could lead without the last block of a leader that has died."""
    try:
        limit_ms = first_poll_ms(duration_ms(raft_timings(evidence)[SEND]))
    except TimingError:
        return  # the check ``network.check_links`` reports it
    names = list(evidence.answering)
    late = {
        (leader, dead): answer
        for leader, dead in permutations(names, 2)
        if (answer := _commit_latency(evidence, leader, [name for name in names if name not in (dead, leader)]))
        and answer.total_ms > limit_ms
    }
    if not late:
        return
    (leader, dead), worst = max(late.items(), key=lambda item: item[1].total_ms)
    found = (
        f"{worst.total_ms:.0f} ms if {dead} fails and {leader} is elected: two round trips of "
        f"{worst.rtt_ms:.0f} ms to {worst.follower}, and {worst.write_ms:.0f} ms for a disk write"
    )
    for name in dict.fromkeys(leader for leader, _dead in late):
        yield DISTANT_QUORUM(name, f"the last block committed within {limit_ms:g} ms of an election", found)


def _commit_latency(evidence: Evidence, leader: str, followers: list[str]) -> CommitLatency | None:
    """Return the latency of the follower that completes a new leader's quorum. None if too few were measured."""
    answers = []
    for follower in followers:
        rtt_ms = _min_rtt_ms(evidence, leader, follower)
        if rtt_ms is not None:
            write_ms = max(float(evidence.answering[name]["sync_ms"] or 0) for name in (leader, follower))
            answers.append(CommitLatency(2 * rtt_ms + write_ms, follower, rtt_ms, write_ms))
    needed = quorum(len(evidence.members)) - 1
    return sorted(answers)[needed - 1] if 0 < needed <= len(answers) else None


def _min_rtt_ms(evidence: Evidence, one: str, other: str) -> float | None:
    """Return the minimum RTT between two members. The other samples may be inflated by a busy host."""
    times = [
        float(peer["min_ms"])
        for source, target in ((one, other), (other, one))
        for peer in evidence.rtt.get(source) or []
        if peer["peer"] == target and peer["min_ms"] is not None
    ]
    return min(times, default=None)
