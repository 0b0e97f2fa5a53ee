# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that members are close enough to keep the block time, and for a new leader to see the last block."""

from __future__ import annotations

import math
import typing as t
from collections.abc import Iterator, Sequence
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
    latencies = _list_commit_latencies(evidence, round_trips=2, writes=1)
    late = {
        (leader, dead): answer
        for leader, dead in permutations(latencies, 2)
        if (answer := _find_quorum_latency(evidence, latencies[leader], dead)) and answer.total_ms > limit_ms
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
    for leader, latencies in _list_commit_latencies(evidence, round_trips=1, writes=_FLUSHES_PER_COMMIT).items():
        commit = _find_quorum_latency(evidence, latencies)
        if commit and (needed_ms := _COMMITS_PER_BLOCK * commit.total_ms + work_ms) > block_ms:
            found = (
                f"about {1000 / needed_ms:.2g} blocks/s instead of {1000 / block_ms:.3g}, with an RTT of "
                f"{commit.rtt_ms:.0f} ms to {commit.follower} and {commit.write_ms:.0f} ms for a disk write"
            )
            yield SLOW_REPLICATION(leader, f"a block time of {block_ms:g} ms", found)


def _list_commit_latencies(evidence: Evidence, *, round_trips: int, writes: int) -> dict[str, list[CommitLatency]]:
    """Return for each member as the leader the latencies of the followers that were measured, lowest first."""
    write_times, rtts = _list_write_times_ms(evidence), _list_min_rtts_ms(evidence)
    latencies: dict[str, list[CommitLatency]] = {name: [] for name in write_times}
    for leader, follower in permutations(write_times, 2):
        rtt_ms = rtts.get(frozenset((leader, follower)))
        if rtt_ms is not None:
            write_ms = max(write_times[leader], write_times[follower])
            total_ms = round_trips * rtt_ms + writes * write_ms
            latencies[leader].append(CommitLatency(total_ms, follower, rtt_ms, write_ms))
    return {leader: sorted(answers) for leader, answers in latencies.items()}


def _find_quorum_latency(
    evidence: Evidence, latencies: Sequence[CommitLatency], dead: str | None = None
) -> CommitLatency | None:
    """Return the latency of the follower that completes a leader's quorum. None if too few were measured."""
    answers = [answer for answer in latencies if answer.follower != dead]
    needed = quorum(len(evidence.members)) - 1
    return answers[needed - 1] if 0 < needed <= len(answers) else None


def _list_write_times_ms(evidence: Evidence) -> dict[str, float]:
    """Return each member's write latency. A disk that ``slow-disk`` refuses counts as 0, so it is reported once."""
    limit_ms = math.inf
    with suppress(TimingError):
        limit_ms = write_limit_ms(evidence)
    times = {name: float(host["sync_ms"] or 0) for name, host in evidence.answering.items()}
    return {name: 0.0 if write_ms > limit_ms else write_ms for name, write_ms in times.items()}


def _list_min_rtts_ms(evidence: Evidence) -> dict[frozenset[str], float]:
    """Return the minimum RTT of each pair of members. The other samples may be inflated by a busy host."""
    rtts: dict[frozenset[str], float] = {}
    for source, peers in evidence.rtt.items():
        for peer in peers or []:
            if peer["min_ms"] is not None:
                pair = frozenset((source, peer["peer"]))
                rtts[pair] = min(float(peer["min_ms"]), rtts.get(pair, math.inf))
    return rtts
