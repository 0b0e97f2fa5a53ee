# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find in the record of a soak test what must not happen."""

from __future__ import annotations

import itertools
import math
import statistics
from collections import defaultdict
from collections.abc import Iterator

from lab.soak.record import Event, Record, Request, Usage

_GOSSIP_S = 0.5
"""By then, a peered execution client has passed a transaction on."""
HELD_S = 3.0
"""A node takes transactions from its application once a second, and needs as long to notice a lost quorum.

Also the time for which a member that is cut off may keep accepting transactions.
"""
_RESTART_GRACE_S = 30.0
"""For how long a WebSocket waits for its member's execution client."""
_MAX_WAIT_S = 35.0
"""The proxy responds within 28 s."""
_MAX_SILENT_OUTAGE_S = 60.0
_HOLDING_FILES = 100
_MAX_SILENTLY_UNSERVED_S = 120.0
_CLIENT_ALERTS = ("EvnodeNoBlock", "EvnodeNoQuorum", "EvnodeProxyNotServing")
"""Any other alert may be left over from an earlier fault, and does not tell the operator that clients are affected."""
_ALERT_LINGERS_S = defaultdict(lambda: 90.0, EvnodeLeaderChanges=900.0)
_MIN_LIFETIME_S = 300.0
_MEMORY_NOISE_KIB, _FILES_NOISE = 2048, 4


def find_problems(record: Record) -> list[str]:
    return [
        *record.problems,
        *(str(event) for event in record.events if event.operator_action),
        *_find_lost_transactions(record),
        *_find_gaps(record),
        *_find_hanging_requests(record),
        *_find_false_alerts(record),
        *_find_silent_outages(record),
        *_find_silently_unserved_clients(record),
        *_find_growth(record),
    ]


def _find_lost_transactions(record: Record) -> Iterator[str]:
    max_age_s = _GOSSIP_S if record.is_evm else HELD_S
    # A killed execution client accepts nothing until it returns, and must lose nothing from then on.
    spans = [
        (event.began_at - max_age_s, event.ended_at if event.kills_client else event.began_at + HELD_S)
        for event in record.events
        if event.hits_leader or event.hits_wallet
    ]

    def was_held(request: Request) -> bool:
        return any(first <= request.at + request.seconds <= last for first, last in spans)

    if lost := [request for request in record.requests if request.is_lost and not was_held(request)]:
        yield f"{len(lost)} accepted transactions that no failing member held were lost, {_since(record, lost[0].at)}"


def _find_gaps(record: Record) -> Iterator[str]:
    """The filter and the subscription must be complete while their member and its execution client are well."""

    def find_end(event: Event) -> float:
        return max(event.ended_at, event.healthy_at)

    def restarts_client(event: Event) -> bool:
        return any(event.began_at <= at <= find_end(event) + HELD_S for at in record.client_restarts)

    excusing = [event for event in record.events if event.hits_wallet or restarts_client(event)]
    # A member whose node stays stopped closes its WebSockets, but keeps its filters.
    closing = [*excusing, *(event for event in record.events if event.is_at_wallet and event.keeps_node_stopped)]
    # After a longer fault, the subscription may have reconnected to the leader, and end with the next leader change.
    ends = sorted(gap.at for gap in record.gaps if gap.what == "the subscription ended")
    long_faults = [event for event in closing if find_end(event) - event.began_at > _RESTART_GRACE_S]
    moved_at = [min((at for at in ends if at > find_end(event)), default=math.inf) for event in long_faults]
    times: dict[str, list[float]] = defaultdict(list)
    for gap in record.gaps:
        is_of_subscription = gap.what in ("the subscription ended", "a head was missed")
        if is_of_subscription and any(abs(gap.at - at) <= _MAX_WAIT_S for at in moved_at):
            continue
        events = closing if is_of_subscription else excusing
        if not any(event.began_at - HELD_S <= gap.at <= find_end(event) + HELD_S for event in events):
            times[gap.what].append(gap.at)
    for what, unexcused in times.items():
        yield f"{what} {len(unexcused)} times while the wallet's member was well, {_since(record, min(unexcused))}"


def _find_hanging_requests(record: Record) -> Iterator[str]:
    hangs = [event for event in record.events if event.hangs_requests]

    def was_swallowed(request: Request) -> bool:
        """A proxy cannot take back a request that it has delivered. It must end with the fault, though."""
        return any(
            event.began_at - HELD_S <= request.at and request.at + request.seconds <= event.ended_at + _MAX_WAIT_S
            for event in hangs
        )

    if hanging := [each for each in record.requests if each.seconds > _MAX_WAIT_S and not was_swallowed(each)]:
        yield f"{len(hanging)} requests had no response within {_MAX_WAIT_S:g} s, {_since(record, hanging[0].at)}"


def _find_false_alerts(record: Record) -> Iterator[str]:
    for name, times in record.alerts.items():
        spans = [(event.began_at, (event.healthy_at or math.inf) + _ALERT_LINGERS_S[name]) for event in record.events]
        if false := [at for at in times if not any(first <= at <= last for first, last in spans)]:
            yield f"{name} fired without a fault, {_since(record, false[0])}"


def _find_silent_outages(record: Record) -> Iterator[str]:
    pages = [*record.alerts.get("EvnodeNoBlock", []), *record.alerts.get("EvnodeNoQuorum", [])]
    for before, after in itertools.pairwise(record.block_times):
        if after - before > _MAX_SILENT_OUTAGE_S and not any(before <= at <= after for at in pages):
            yield f"no block and no alert for {after - before:.0f} s, {_since(record, before)}"


def _find_silently_unserved_clients(record: Record) -> Iterator[str]:
    if not record.requests:
        return
    first, last = min(each.at for each in record.requests), max(each.at + each.seconds for each in record.requests)
    pages = [at for name in _CLIENT_ALERTS for at in record.alerts.get(name, []) if first < at < last]
    for before, after in itertools.pairwise(sorted([first, *record.list_served_times(), *pages, last])):
        if after - before >= _MAX_SILENTLY_UNSERVED_S:
            yield f"no service for clients and no page for {after - before:.0f} s, {_since(record, before)}"


def _find_growth(record: Record) -> Iterator[str]:
    """Compare each process with itself in the second half, because a reboot would hide a leak."""
    processes: dict[tuple[str, int], list[Usage]] = defaultdict(list)
    for sample in record.usage[len(record.usage) // 2 :]:
        processes[sample.service, sample.pid].append(sample)
    for (service, _pid), samples in processes.items():
        if samples[-1].at - samples[0].at < _MIN_LIFETIME_S:
            continue
        third = math.ceil(len(samples) / 3)
        for name, noise in (("memory_kib", _MEMORY_NOISE_KIB), ("files", _FILES_NOISE)):
            values = [getattr(sample, name) for sample in _without_held_requests(samples)]
            first, last = statistics.median(values[:third]), statistics.median(values[-third:])
            if last > first + noise:
                yield f"{name} of {service} grew from {first:.0f} to {last:.0f}"


def _without_held_requests(samples: list[Usage]) -> Iterator[Usage]:
    """Subtract the memory that a proxy took while it held many requests. It keeps their buffers for the next time."""
    idle_files, buffers_kib = min(sample.files for sample in samples), 0
    for before, sample in itertools.pairwise([samples[0], *samples]):
        if sample.service.startswith("proxy") and max(before.files, sample.files) > idle_files + _HOLDING_FILES:
            buffers_kib += sample.memory_kib - before.memory_kib
        yield sample._replace(memory_kib=sample.memory_kib - buffers_kib)


def _since(record: Record, at: float) -> str:
    return f"from minute {(at - record.events[0].began_at) / 60:.1f}"
