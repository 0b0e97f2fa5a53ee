# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarize what each kind of event in a soak test has cost: downtime, client waits and transactions."""

from __future__ import annotations

import itertools
import math
import statistics
from collections import defaultdict
from typing import NamedTuple

from lab.soak.checks import HELD_S
from lab.soak.record import Event, Record

_COLUMNS = (
    "Event", "Count", "Median downtime", "Max downtime", "Longest wait", "Longest time without service",
    "Failed requests", "Transactions lost",
)  # fmt: skip


class Cost(NamedTuple):
    """`downtime_s`: the longest interval between two blocks.

    `unserved_s`: the same for two transactions that were accepted and included. A wallet sends one at a time, so
    neither its waits nor its failed requests show how long it had no service.
    """

    downtime_s: float
    longest_wait_s: float
    unserved_s: float
    failed: int
    lost: int


def format_table(record: Record) -> str:
    """Return a Markdown table. An event counts until the next one, so it includes the repairs that it has caused."""
    costs: dict[str, list[Cost]] = defaultdict(list)
    starts = [event.began_at - HELD_S for event in record.events]
    for event, (start, end) in zip(record.events, itertools.pairwise([*starts, math.inf]), strict=True):
        costs[_name(event)].append(_measure(record, start, end))
    rows = [_COLUMNS, ["---"] * len(_COLUMNS), *([name, *_format_cells(costs[name])] for name in sorted(costs))]
    return "\n".join(f"| {' | '.join(row)} |" for row in rows)


def _name(event: Event) -> str:
    name = f"{event.kind} of the leader" if event.hits_leader and event.victim else event.kind
    return f"{name}, at the wallet's member" if event.is_at_wallet and event.victim else name


def _measure(record: Record, start: float, end: float) -> Cost:
    def find_longest_interval(times: list[float]) -> float:
        intervals = (after - before for before, after in itertools.pairwise(times) if start <= before < end)
        return max(intervals, default=math.inf)

    requests = [request for request in record.requests if start <= request.at < end]
    return Cost(
        downtime_s=find_longest_interval(record.block_times),
        longest_wait_s=max((request.seconds for request in requests), default=0.0),
        unserved_s=find_longest_interval(record.list_served_times()),
        failed=sum(bool(request.error) for request in requests),
        lost=sum(request.is_lost for request in requests),
    )


def _format_cells(costs: list[Cost]) -> list[str]:
    downtimes = [cost.downtime_s for cost in costs]
    return [
        str(len(costs)),
        f"{statistics.median(downtimes):.1f} s",
        f"{max(downtimes):.1f} s",
        f"{max(cost.longest_wait_s for cost in costs):.1f} s",
        f"{max(cost.unserved_s for cost in costs):.1f} s",
        str(sum(cost.failed for cost in costs)),
        str(sum(cost.lost for cost in costs)),
    ]
