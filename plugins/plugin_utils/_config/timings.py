# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Raft timings from the largest round-trip time (RTT) between two members."""

from __future__ import annotations

import math
import typing as t
from collections.abc import Iterable, Mapping, Sequence

from ...module_utils._node.raft_timeouts import LEASE_S
from ...module_utils._system.errors import HaError
from ...module_utils._types.host_facts import RttMeasurement
from .effective import SettingError, seconds

HEARTBEAT, ELECTION, LEASE, SEND = "heartbeat_timeout", "election_timeout", "leader_lease_timeout", "send_timeout"
NAMES = (HEARTBEAT, ELECTION, LEASE, SEND)
OF_LEADER, OF_FOLLOWER = (HEARTBEAT, ELECTION, LEASE), (HEARTBEAT, ELECTION)
"""Timings that limit how long a leader continues without a quorum, and how soon a follower takes over."""

MIN_RTT_MS = 60.0
"""The largest RTT for which the minimum timeouts are long enough.

It only keeps a cluster's timeouts stable. A safe failover needs a much lower RTT: see ``first_poll_ms``.
"""
_RTTS_PER_LEASE = 4
_RTT_TOLERANCE = 1.25
_FLUSHES_PER_VOTE = 6
_MAX_POLL_INTERVAL_MS = 50.0
_DEFAULTS_MS = {HEARTBEAT: 350.0, ELECTION: 1000.0, LEASE: 175.0, SEND: 200.0}
_MIN_TIMINGS_MS = {**_DEFAULTS_MS, HEARTBEAT: 700.0, LEASE: 350.0}
"""Twice the heartbeat and the lease.

A new leader steps down if no quorum answers within its lease, and its process exits. With 175 ms that happens if the
only follower left has been restarted, and has to write what it lacks. The longer heartbeat does not delay a failover
if the watch service runs.
"""
_MIN_LEASE_FRACTION = 0.3
"""The minimum lease, as a fraction of the heartbeat timeout.

A leader sends a heartbeat every tenth to fifth of it. A member that was away gets nothing else for up to 10 s, so with
a shorter lease the leader would lose it, and exit, if no other follower is left.
"""
# hashicorp/raft refuses less than this for heartbeat, election and lease.
_RAFT_MIN_MS = 5.0


FIRST_LEASE_MS = 1000.0 * LEASE_S
"""Heartbeat, election and lease of the first leader, in the process that the cutover starts.

No other member can take over before the first block is in the Raft log, and with three members the quorum may depend on
a single follower. A follower that stalls for a second must not end the leadership. The handover asks this member to
start an election, so its own timeouts do not delay the first block. The lease applies until the process ends. Until
then no other member may have a shorter heartbeat, or there could be two leaders.
"""


class TimingError(HaError):
    """Timings cannot be computed, or are ones that a Raft member would refuse."""


class KeptTimings(t.NamedTuple):
    """The timings that a member keeps while another member is unreadable, and whether it keeps its restart delay.

    The unreadable member may still run. A shorter heartbeat here could expire before its lease, and a longer lease here
    could outlast its heartbeat. Either would allow two leaders.
    """

    durations: Mapping[str, str]
    has_restart_delay: bool


def timings(rtt_max_ms: float, overrides: Mapping[str, object] | None = None) -> dict[str, str]:
    """Return the four timings as Go durations.

    ``rtt_max_ms`` is the largest round-trip time between any two members in milliseconds. ``overrides``: settings of
    evnode.yaml by dotted key; those of a timing (``raft.heartbeat_timeout`` ...) are taken as they are.
    """
    if isinstance(rtt_max_ms, bool) or not math.isfinite(float(rtt_max_ms)) or float(rtt_max_ms) < 0:
        raise TimingError(f"The maximum RTT must be a non-negative number of milliseconds, not '{rtt_max_ms}'")
    # A leader hears from a follower after a round trip and a fifth of the heartbeat. With a lease of fewer than four
    # RTTs it exits if one answer is late while another member is down.
    lease = math.ceil(_RTTS_PER_LEASE * float(rtt_max_ms)) if rtt_max_ms > MIN_RTT_MS else 0
    computed = {HEARTBEAT: 2 * lease, ELECTION: 4 * lease, LEASE: lease, SEND: math.ceil(3 * float(rtt_max_ms))}
    given = {
        name: duration_ms(str(overrides[f"raft.{name}"]))
        for name in NAMES
        if overrides and overrides.get(f"raft.{name}") is not None
    }

    def choose(minimums: Mapping[str, float]) -> dict[str, float]:
        return {**{name: max(float(computed[name]), minimums[name]) for name in NAMES}, **given}

    values = choose(_MIN_TIMINGS_MS)
    if not values[LEASE] <= values[HEARTBEAT] <= values[ELECTION]:
        values = choose(_DEFAULTS_MS)  # the operator's own timeouts may assume ev-node's defaults
    if LEASE not in given:
        values[LEASE] = max(values[LEASE], _MIN_LEASE_FRACTION * values[HEARTBEAT])
    check(values)
    return {name: go_duration(values[name]) for name in NAMES}


def block_time_in(settings: Mapping[str, object] | None, default_s: float) -> float:
    """Return the block time in these settings, or ``default_s``. The check of the overrides reports an invalid one."""
    try:
        block_time_s = seconds((settings or {}).get("node.block_time"), "node.block_time")
    except SettingError:
        return default_s
    return block_time_s if block_time_s > 0 else default_s


def first_poll_ms(send_timeout_ms: float) -> float:
    """Return how long after its election a new leader checks whether it has every block of the old one.

    ev-node polls at intervals of a quarter of ``send_timeout``, 50 ms at most, and compares with the commit index that
    it knew as a follower. So it passes at the first poll, even if the last block is not known as committed yet.
    """
    return min(_MAX_POLL_INTERVAL_MS, send_timeout_ms / 4)


def stable_rtt_ms(measured_ms: float, earlier_ms: float) -> float:
    """Return the RTT for the timings of a running cluster: the earlier one, unless the new one clearly differs.

    A busy host sometimes measures a longer RTT, and changed timings restart every member.
    """
    needed_ms = max(measured_ms, MIN_RTT_MS)
    return earlier_ms if earlier_ms / 2 <= needed_ms <= earlier_ms * _RTT_TOLERANCE else needed_ms


def is_lease_too_short(lease_ms: float, rtt_ms: float) -> bool:
    """Return whether the RTT has grown so much that a run would choose a longer lease. A lease of 0 is unknown."""
    return lease_ms > 0 and rtt_ms > _RTT_TOLERANCE * max(lease_ms / _RTTS_PER_LEASE, MIN_RTT_MS)


def max_flush_s(election_timeout: str | None) -> float:
    """Return how long a member's flush may take, so that its vote arrives before the candidate gives up."""
    return (duration_ms(election_timeout) if election_timeout else _DEFAULTS_MS[ELECTION]) / 1000 / _FLUSHES_PER_VOTE


def at_least(durations: Mapping[str, str], milliseconds: float, names: Sequence[str]) -> dict[str, str]:
    """Return the timings, with the named ones raised to ``milliseconds`` if they are shorter."""
    longer = {name: go_duration(max(duration_ms(durations[name]), milliseconds)) for name in names}
    return {**durations, **longer}


def beside_lease(durations: Mapping[str, str], lease_ms: float) -> dict[str, str]:
    """Return the timings for members beside a leader that keeps a lease of ``lease_ms`` until its process ends.

    Their own lease may be longer for it, but no longer than the heartbeat that they get afterwards.
    """
    longer = at_least(durations, lease_ms, OF_FOLLOWER)
    lease = min(_MIN_LEASE_FRACTION * duration_ms(longer[HEARTBEAT]), duration_ms(durations[HEARTBEAT]))
    return at_least(longer, lease, (LEASE,))


def longest_lease_ms(heartbeat_ms: float, lease_ms: float, *, is_older: bool) -> float:
    """Return the longest leader lease with which a node may run, from the heartbeat and the lease in its file.

    A node keeps the lease with which it was started. If it ``is_older`` than its file, the heartbeat is the bound:
    the collection writes none that is shorter than the lease of any running node.
    """
    return heartbeat_ms if is_older else lease_ms


def check(values: Mapping[str, float]) -> None:
    """Raise for timings (milliseconds) that ev-node or hashicorp/raft would refuse at start."""
    for name in (HEARTBEAT, ELECTION, LEASE):
        if values[name] < _RAFT_MIN_MS:
            raise TimingError(f"{name} must be at least {_RAFT_MIN_MS:g} ms, but it is {values[name]:g} ms")
    if values[SEND] <= 0:
        raise TimingError(f"{SEND} must be greater than zero, but it is {values[SEND]:g} ms")
    if values[LEASE] > values[HEARTBEAT]:
        raise TimingError(
            f"{LEASE} must not exceed {HEARTBEAT} ({values[HEARTBEAT]:g} ms), but it is {values[LEASE]:g} ms"
        )
    if values[ELECTION] < values[HEARTBEAT]:
        raise TimingError(
            f"{ELECTION} must be at least {HEARTBEAT} ({values[HEARTBEAT]:g} ms), but it is {values[ELECTION]:g} ms"
        )


def duration_ms(text: str) -> float:
    """Return a Go duration such as ``92ms`` or ``1m30s`` in milliseconds."""
    try:
        return round(seconds(text, "a Raft timing") * 1000, 6)
    except SettingError as exc:
        raise TimingError(exc.message) from exc


def go_duration(milliseconds: float) -> str:
    """Return milliseconds as a Go duration: whole seconds as ``1s``, anything else in ``ms``."""
    if milliseconds >= 1000 and milliseconds % 1000 == 0:
        return f"{milliseconds / 1000:.0f}s"
    return f"{milliseconds:.6f}".rstrip("0").rstrip(".") + "ms"


def max_rtt_ms(measurements: Iterable[RttMeasurement], default: float = 0.0) -> float:
    """Return the largest RTT that ``rtt_info`` measured, or ``default`` if no peer answered."""
    samples = (measurement["max_ms"] for measurement in measurements)
    return max((float(sample) for sample in samples if sample is not None), default=default)


def shortest_heartbeat_ms(heartbeat_ms: float, lease_ms: float, *, is_older: bool) -> float:
    """Return the shortest heartbeat timeout with which a node may run, from the heartbeat and the lease in its file.

    If it ``is_older`` than its file, the lease is the bound: the collection writes none that is longer than the
    heartbeat of any running node. It chooses no heartbeat below its minimum either.
    """
    return max(lease_ms, min(heartbeat_ms, _MIN_TIMINGS_MS[HEARTBEAT])) if is_older else heartbeat_ms


def beside_running_nodes(durations: Mapping[str, str], lease_ms: float, heartbeat_ms: float) -> dict[str, str]:
    """Return the timings that are safe beside the longest lease and the shortest heartbeat of the running nodes."""
    longer = beside_lease(durations, lease_ms)
    return {**longer, LEASE: go_duration(min(duration_ms(longer[LEASE]), heartbeat_ms))}
