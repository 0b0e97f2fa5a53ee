# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the members' clocks, for preflight and for the health of the chain."""

from __future__ import annotations

import typing as t
from collections import Counter
from collections.abc import Iterator, Mapping
from itertools import combinations

from ...module_utils._types.host_facts import Clock
from ...module_utils._types.status import Status
from .._findings.finding import ALL, DEGRADED, NOTICE, Finding
from .._run.run import Run
from .._run.running_nodes import block_time_of, profiles_of
from . import catalog

# The offsets for an error and for a warning, as fractions of the block time: a leader whose clock is behind the last
# block has to wait before it can produce the next one.
ERROR_PARTS, _WARNING_PARTS = 0.5, 0.1
_MAX_TAKEOVER_DELAY_S = 3.0
"""A new leader that has to wait for longer than this at least doubles the downtime of a failover."""


class ClockOffset(t.NamedTuple):
    """The clock of ``member`` differs from those of its ``peers``. With only one peer, either may be wrong."""

    member: str
    peers: t.Sequence[str]
    seconds: float
    is_error: bool


def clock_bounds(clock: Clock) -> tuple[float, float]:
    """Return the minimum and maximum offset of the host's clock from the controller's, in seconds."""
    return clock["ended"] - clock["controller_after"], clock["began"] - clock["controller_before"]


def min_clock_offset(first: tuple[float, float], second: tuple[float, float]) -> float:
    """Return the minimum possible offset between two clocks, given the bounds of both."""
    return max(0.0, first[0] - second[1], second[0] - first[1])


def find_offsets(clocks: Mapping[str, Clock], block_time_s: float) -> Iterator[ClockOffset]:
    """Yield the offsets that are certain, however slow the connections were."""
    offsets = {
        (one, other): offset
        for one, other in combinations(clocks, 2)
        if (offset := min_clock_offset(clock_bounds(clocks[one]), clock_bounds(clocks[other])))
        > block_time_s * _WARNING_PARTS
    }
    while offsets:
        # Start with the clock that differs from most others: one result then covers all offsets to it.
        ((name, _count),) = Counter(name for pair in offsets for name in pair).most_common(1)
        pairs = [pair for pair in offsets if name in pair]
        longest = max(offsets.pop(pair) for pair in pairs)
        peers = [peer for pair in pairs for peer in pair if peer != name]
        yield ClockOffset(name, peers, longest, is_error=longest > block_time_s * ERROR_PARTS)


def _clocks_of(statuses: Mapping[str, Status]) -> dict[str, Clock]:
    return {name: status["clock"] for name, status in statuses.items() if "clock" in status}


def find_late_clocks(statuses: Mapping[str, Status], leader: str | None) -> dict[str, float]:
    """Return the members that could not continue the leader's blocks in time, with the seconds that they are behind."""
    bounds = {name: clock_bounds(clock) for name, clock in _clocks_of(statuses).items()}
    if leader not in bounds:
        return {}
    behind = {name: bounds[str(leader)][0] - latest for name, (_earliest, latest) in bounds.items()}
    return {name: seconds for name, seconds in behind.items() if seconds > _MAX_TAKEOVER_DELAY_S}


def clock_reasons(_run: Run, statuses: Mapping[str, Status], producer: str | None) -> Iterator[Finding]:
    clocks = _clocks_of(statuses)
    block_time_s = block_time_of(next(iter(profiles_of({name: statuses[name] for name in clocks}).values()), None))
    late = find_late_clocks(statuses, producer)
    for offset in find_offsets(clocks, block_time_s):
        names = [offset.member, *offset.peers]
        message = (
            f"The clock of {offset.member} differs from that of {' and '.join(offset.peers)} by at least "
            f"{offset.seconds:.2f} s. A new leader whose clock is behind produces no blocks for that long."
        )
        severity = DEGRADED if offset.is_error or late.keys() & set(names) else NOTICE
        yield catalog.CLOCK_OFFSET(offset.member if len(offset.peers) > 1 else ALL, message, severity=severity)
    # Preflight has warned of a site without any time service. Its effect is an offset.
    if any(clock["synchronized"] for clock in clocks.values()):
        for name in (name for name, clock in clocks.items() if clock["synchronized"] is False):
            yield catalog.CLOCK_UNSYNCHRONIZED(name, "Its clock is not synchronized, unlike those of other members.")
