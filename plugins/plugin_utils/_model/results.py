# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What each decision returns. Tasks read it under the names here, and reports do."""

from __future__ import annotations

import typing as t

from .chain import ChainFacts, StatusRow
from .health import Health
from .host_facts import RoundTrips
from .status import ProtectionProblem, Receipt

Statistics = t.Mapping[str, object]
"""Values for ``set_stats``; AWX hands them to later jobs."""


class Judged(t.TypedDict):
    """Verdicts, and the same as a table."""

    verdicts: t.Sequence[t.Mapping[str, str]]
    table: str


class Preflight(Judged):
    blocked: bool
    round_trips: t.Mapping[str, t.Sequence[RoundTrips]]


class PauseFacts(t.TypedDict):
    low: float
    high: float


class Planned(t.TypedDict):
    """``expected`` has the pauses in sentences, ``settings`` those of the inventory that are not at their defaults.

    ``text``: the whole plan as lines. ``shown``: the lines that this run prints.
    """

    text: t.Sequence[str]
    shown: t.Sequence[str]
    steps: t.Sequence[str]
    pauses: t.Mapping[str, PauseFacts]
    failures: t.Sequence[str]
    fingerprint: str
    idle_s: float
    expected: t.Sequence[str]
    settings: str
    approved: bool
    stats: Statistics


class _HandoverEndRequired(t.TypedDict):
    verdict: str
    height: int | None
    hash: str | None
    healthy: t.Sequence[str]
    stragglers: t.Mapping[str, str]
    reason: str
    sentence: str
    summary: str
    short: str
    pause_s: float | None
    receipt: Receipt
    stats: Statistics


class HandoverEnd(_HandoverEndRequired, total=False):
    """The outcome of a handover with the receipt of the sequencer's host, as ``summary`` and ``short``er."""

    note: str
    producing: str
    members: t.Sequence[StatusRow]


class Verified(Judged):
    """``peers``: value of ``p2p.peers`` for other full nodes. ``blocks``: time of each block that was read, in ns."""

    passed: bool
    producing: str
    members: t.Sequence[StatusRow]
    peers: str
    blocks: t.Mapping[str, int]
    stats: Statistics


class MissingProtection(ProtectionProblem):
    """A protection that a member lacks. ``risk``: what can happen without it."""

    member: str
    risk: str


class _ClosingRequired(t.TypedDict):
    lines: t.Sequence[str]
    failure: str


class Closing(_ClosingRequired, total=False):
    """The health of the chain at the end of a run. ``lines`` are printed last, and ``failure`` is empty for success.

    ``resumed``: whether this run has ended an outage. Only ``status`` has ``status_table`` and ``status_file``.
    """

    health: Health
    resumed: bool
    producing: str
    members: t.Sequence[StatusRow]
    missing_protections: t.Sequence[MissingProtection]
    status_table: t.Sequence[str]
    status_file: str
    stats: Statistics


class WayBack(t.TypedDict):
    """``floor``: the highest block that is known to exist. ``behind``: whether the sequencer's host has to catch up."""

    floor: int
    behind: bool


class Revived(t.TypedDict):
    start: t.Sequence[str]
    sentence: str


class RaftPorts(t.TypedDict):
    """``addresses``: by member, those from which each other member may connect to it, by its name; none if unknown.

    ``differ``: the members of a cluster whose Raft port other hosts reach, or not all of these.
    """

    addresses: t.Mapping[str, t.Mapping[str, t.Sequence[str]]]
    differ: t.Sequence[str]


class Level(t.TypedDict, total=False):
    """``holders``: the members that are level with the newest state of the cluster."""

    holders: t.Sequence[str]
    leader: str
    successor: str


class Fault(t.TypedDict):
    """A fault of a drill: what happened to the member that ``led``, and which one ``leads`` since."""

    kind: str
    pause_s: float
    led: str
    leads: str


class Drilled(t.TypedDict):
    faults: t.Sequence[Fault]
    longest_s: float
    lines: t.Sequence[str]
    waits: str


class Decisions(t.TypedDict, total=False):
    """Results by the name of their decision, as far as a report shows them."""

    chain: ChainFacts
    preflight: Preflight
    plan: Planned
    cutover: HandoverEnd
    back: HandoverEnd
    verify: Verified
    health: Closing
    drill: Drilled
