# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that members are close enough to keep the block time, and for a new leader to see the last block."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator
from contextlib import suppress
from itertools import permutations

from ...module_utils._node.quorum import quorum
from .._config.timings import SEND, TimingError, block_time_in, duration_ms, first_poll_ms
from .._findings.finding import WARN, Finding, declare_rule
from .evidence import Evidence, raft_timings, write_limit_ms

_COMMITS_PER_BLOCK = 3
_FLUSHES_PER_COMMIT = 2


class CommitLatency(t.NamedTuple):
    """How long a leader waits for a follower: round trips, and writes to the slower of their disks."""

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


SLOW_REPLICATION = declare_rule(
    "slow-replication",
    WARN,
    why="Each block takes three Raft commits in a row, and each commit takes a round trip to a quorum and two disk "
    "writes. If that and the block's execution take longer than the block time, the chain produces fewer blocks.",
    evidence="the minimum RTT between members, the write latency of their Raft disks, and before a migration the time "
    "that the sequencer needs for a block. The disk's slower samples count, so the real rate may be higher.",
    message="As the leader, this member may not sustain {expected}. Expect {found}",
    remedy="reduce the RTT between the members, put raft.raft_dir on a faster disk, or raise node.block_time",
)


def check_block_rate(evidence: Evidence) -> Iterator[Finding]:
    """Check for each member whether it could keep the block time as the leader, while all members are up."""
    if not evidence.sequencer:
        return
    block_ms = 1000 * block_time_in(evidence.options["overrides"], evidence.block_time_s)
    # In a cluster, the measured time includes the commits.
    work_ms = 0 if evidence.migrated else 1000 * (evidence.sequencer["node"]["work_s"] or 0)
    if work_ms > 1000 * evidence.block_time_s:
        return  # replication is not the cause: see ``block-time-missed``
    for leader in evidence.answering:
        followers = [name for name in evidence.answering if name != leader]
        commit = _commit_latency(evidence, leader, followers, round_trips=1, writes=_FLUSHES_PER_COMMIT)
        if commit and (needed_ms := _COMMITS_PER_BLOCK * commit.total_ms + work_ms) > block_ms:
            found = (
                f"about {1000 / needed_ms:.2g} blocks/s instead of {1000 / block_ms:.3g}, with an RTT of "
                f"{commit.rtt_ms:.0f} ms to {commit.follower} and {commit.write_ms:.0f} ms for a disk write"
            )
            yield SLOW_REPLICATION(leader, f"a block time of {block_ms:g} ms", found)


def _commit_latency(
    evidence: Evidence, leader: str, followers: list[str], *, round_trips: int = 2, writes: int = 1
) -> CommitLatency | None:
    """Return the latency of the follower that completes a leader's quorum. None if too few were measured."""
    answers = []
    for follower in followers:
        rtt_ms = _min_rtt_ms(evidence, leader, follower)
        if rtt_ms is not None:
            write_ms = max(_write_ms(evidence, leader), _write_ms(evidence, follower))
            answers.append(CommitLatency(round_trips * rtt_ms + writes * write_ms, follower, rtt_ms, write_ms))
    needed = quorum(len(evidence.members)) - 1
    return sorted(answers)[needed - 1] if 0 < needed <= len(answers) else None


def _write_ms(evidence: Evidence, name: str) -> float:
    """Return a member's write latency. A disk that ``slow-disk`` refuses counts as 0, so that it is reported once."""
    write_ms = float(evidence.answering[name]["sync_ms"] or 0)
    with suppress(TimingError):
        if write_ms > write_limit_ms(evidence):
            return 0.0
    return write_ms


def _min_rtt_ms(evidence: Evidence, one: str, other: str) -> float | None:
    """Return the minimum RTT between two members. The other samples may be inflated by a busy host."""
    times = [
        float(peer["min_ms"])
        for source, target in ((one, other), (other, one))
        for peer in evidence.rtt.get(source) or []
        if peer["peer"] == target and peer["min_ms"] is not None
    ]
    return min(times, default=None)
