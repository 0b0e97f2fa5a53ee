# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of the decisions. Roles and the report read these keys."""

from __future__ import annotations

import typing as t

from .chain import ChainFacts, StatusRow
from .health import Health
from .host_facts import RttMeasurement
from .status import ProtectionProblem, Receipt

Statistics = t.Mapping[str, object]
"""Values for ``set_stats``; AWX hands them to later jobs."""


class CheckTable(t.TypedDict):
    """Check results, as data and as a table."""

    verdicts: t.Sequence[t.Mapping[str, str]]
    table: str


class Preflight(CheckTable):
    blocked: bool
    round_trips: t.Mapping[str, t.Sequence[RttMeasurement]]


class DowntimeRange(t.TypedDict):
    low: float
    high: float


class PlanResult(t.TypedDict):
    """The plan of a run.

    ``text``: the whole plan as lines. ``shown``: the lines that this run prints. ``expected``: the expected downtime,
    as sentences. ``settings``: the settings that differ from their defaults.
    """

    text: t.Sequence[str]
    shown: t.Sequence[str]
    steps: t.Sequence[str]
    pauses: t.Mapping[str, DowntimeRange]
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


class HandoverResult(_HandoverEndRequired, total=False):
    """The outcome of a handover, with the sequencer's receipt. ``short`` is a one-line form of ``summary``."""

    note: str
    producing: str
    members: t.Sequence[StatusRow]


class VerifyResult(CheckTable):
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


class RunSummary(_ClosingRequired, total=False):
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


class RollbackCheck(t.TypedDict):
    """``floor``: the highest block that is known to exist. ``behind``: whether the sequencer's host has to catch up.

    ``heights_at_risk``: the warning of a forced rollback. ``crashing``: the joiners that are in a crash loop
    after a failed cutover. ``is_sequencer_complete``: whether no member can have a block that the sequencer lacks.
    """

    floor: int
    behind: bool
    heights_at_risk: str | None
    crashing: t.Sequence[str]
    is_sequencer_complete: bool


class OutageRecovery(t.TypedDict):
    start: t.Sequence[str]
    sentence: str


class RaftPorts(t.TypedDict):
    """The source addresses for the Raft firewall.

    ``addresses``: for each member, the source addresses of each other member, empty if unknown. ``differ``: the members
    whose firewall rules are missing or outdated.
    """

    addresses: t.Mapping[str, t.Mapping[str, t.Sequence[str]]]
    differ: t.Sequence[str]


class SyncCheck(t.TypedDict, total=False):
    """``in_sync``: the members that have the cluster's latest Raft log entries and blocks."""

    in_sync: t.Sequence[str]
    leader: str
    successor: str


class Fault(t.TypedDict):
    """A fault injected by a drill. ``led``: the leader before it. ``leads``: the leader after it."""

    kind: str
    pause_s: float
    led: str
    leads: str


class DrillResult(t.TypedDict):
    faults: t.Sequence[Fault]
    longest_s: float
    lines: t.Sequence[str]
    waits: str


class Decisions(t.TypedDict, total=False):
    """Results by the name of their decision, for the report."""

    chain: ChainFacts
    preflight: Preflight
    plan: PlanResult
    cutover: HandoverResult
    back: HandoverResult
    verify: VerifyResult
    health: RunSummary
    drill: DrillResult
