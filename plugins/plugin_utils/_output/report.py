# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The report of a run, as plain data and as a self-contained HTML page."""

from __future__ import annotations

import math
import typing as t
from collections.abc import Mapping, Sequence
from pathlib import Path

from jinja2 import Environment, FileSystemLoader

from ...module_utils._types.profile import Profile
from .._findings.finding import DOWN, CheckTable, as_sentence
from .._health.health import Health
from .._health.protections import MissingProtection
from .._health.summary import RunSummary
from .._health.verification import VerifyResult
from .._operations.drill import DrillResult, Fault
from .._operations.handover import HandoverResult, split_downtime
from .._plan.approval import PlanResult
from .._preflight.preflight import Preflight
from .._run.chain import ChainFacts, StatusRow
from .stages import Stages
from .visible import visible_data

# The keys of ``parts`` in the JSON report, by their names in the receipt. Scripts read them, so they are not reworded.
_PARTS = {
    "wait_block_s": "waited for a block",
    "stop_s": "stop",
    "agree_s": "same last block everywhere",
    "commit_s": "commit",
    "first_block_s": "first block",
}


class HandoverReport(t.TypedDict):
    """``parts`` and ``downtime_parts`` are durations in seconds, ``blocks`` the times of blocks in nanoseconds.

    ``parts`` are timed separately and can overlap. ``downtime_parts`` add up to ``pause_s``.
    """

    to: str
    verdict: str
    summary: str
    height: int | None
    hash: str | None
    next_hash: str | None
    pause_s: float | None
    clients_refused_s: float | None
    parts: Mapping[str, float]
    downtime_parts: Mapping[str, float]
    blocks: Mapping[str, int]


class StageReport(t.TypedDict):
    name: str
    began_s: float
    seconds: float
    changed: Sequence[str]
    failed: bool


class MemberReport(StatusRow):
    """The state of a member at the end of the run, with its role at the beginning."""

    before: str | None


class Report(t.TypedDict):
    """The report of a run as it is written in JSON."""

    run: str
    chain: str | None
    ended: str
    seconds: float
    headline: str
    health: Health | None
    producing: str
    commands: Mapping[str, str]
    program: Mapping[str, str | None]
    well: bool
    failures: Sequence[str]
    repairs: Sequence[str]
    missing_protections: Sequence[MissingProtection]
    next_steps: Sequence[str]
    handovers: Sequence[HandoverReport]
    members: Sequence[MemberReport]
    asked_last: bool
    full_node_peers: str
    round_trips: Mapping[str, Mapping[str, float | None]]
    drill: Sequence[Fault]
    drill_waits: str
    plan: Mapping[str, object]
    verdicts: Sequence[Mapping[str, str]]
    stages: Sequence[StageReport]


class Bar(StageReport):
    """A stage with its position and width in the chart, in percent."""

    left: float
    width: float


class Mark(t.TypedDict):
    """A block in the chart of a handover; ``after``: whether it was produced after the handover."""

    height: int
    left: float
    after: bool


class BlockChart(t.TypedDict, total=False):
    """The chart of a handover. Empty if the blocks around the handover were not read."""

    blocks: Sequence[Mark]
    left: float
    width: float
    first: int
    last: int


class Commands(t.NamedTuple):
    """The command of this run (``own``) and those that may follow it. ``plain`` is the one without tags."""

    own: str = "ansible-playbook migrate.yml -i inventory"
    plain: str = own
    status: str = f"{own} --tags status"
    rollback: str = f"{own} --tags rollback"
    drill: str = f"{own} --tags drill"
    started_by: str = ""


class Decisions(t.TypedDict, total=False):
    """The results of the decisions that the report shows."""

    chain: ChainFacts
    preflight: Preflight
    plan: PlanResult
    cutover: HandoverResult
    rollback_outcome: HandoverResult
    verify: VerifyResult
    health: RunSummary
    drill: DrillResult


REPORTED = {
    "describe_chain": "chain",
    "preflight": "preflight",
    "plan_run": "plan",
    "cutover_outcome": "cutover",
    "rollback_outcome": "rollback_outcome",
    "verify_cluster": "verify",
    "summarize_run": "health",
    "measure_drill": "drill",
}
"""The key in ``Decisions`` for each of those decisions."""


def report(
    decisions: Decisions, stages: Stages, ended: str, commands: Commands | None = None, *, check_mode: bool = False
) -> Report:
    """Return the report of a run as plain data."""
    chain = decisions["chain"]
    handovers = _handovers(decisions)
    verified, preflight, drill = decisions.get("verify"), decisions.get("preflight"), decisions.get("drill")
    checked = [results for results in (preflight, verified) if results]
    has_failed = any(stage.failed for stage in stages.all)
    closing: RunSummary = decisions.get("health") or {"lines": [], "failure": ""}
    sources = (closing, verified, decisions.get("rollback_outcome"))
    asked_last = next((source["members"] for source in sources if source and source.get("members")), [])
    profile = t.cast(Profile | None, chain["sequencer"] or None)
    has_changed = any(stage.changed for stage in stages.all)
    data: Report = {
        "run": chain["run"],
        "chain": profile["chain_id"] if profile else None,
        "ended": ended,
        "seconds": round(stages.all[-1].ended - stages.began, 1),
        "headline": _headline(handovers, closing, failed=has_failed, changed=has_changed, check_mode=check_mode),
        "health": closing.get("health"),
        "producing": stages.producing,
        "commands": (commands or Commands())._asdict(),
        "program": {
            "binary": profile["binary"] if profile else None,
            "binary_sha256": profile["binary_sha256"] if profile else None,
        },
        "well": not has_failed,
        "failures": _failures(stages, checked),
        "repairs": stages.repairs,
        "missing_protections": closing.get("missing_protections") or [],
        "next_steps": closing.get("next_steps") or [],
        "handovers": handovers,
        "members": _members(chain, asked_last),
        "asked_last": bool(asked_last),
        "full_node_peers": verified["peers"] if verified else "",
        "round_trips": _max_rtts(preflight) if preflight else {},
        "drill": drill["faults"] if drill else [],
        "drill_waits": drill["waits"] if drill else "",
        "plan": {key: value for key, value in (decisions.get("plan") or {}).items() if key not in ("changed", "about")},
        "verdicts": [result for results in checked for result in results["verdicts"]],
        "stages": _stage_reports(stages),
    }
    return visible_data(data)


def _handovers(decisions: Decisions) -> list[HandoverReport]:
    ends = {"cluster": decisions.get("cutover"), "single sequencer": decisions.get("rollback_outcome")}
    handovers = [_handover(way, end) for way, end in ends.items() if end]
    # A change of members creates a new cluster, so the run rolls back the old one first.
    handovers.sort(key=lambda handover: handover["height"] or math.inf)
    if handovers and "verify" in decisions:
        # The receipt ends within a second of the handover. Verification has read later blocks.
        handovers[-1]["blocks"] = {**handovers[-1]["blocks"], **decisions["verify"]["blocks"]}
    return handovers


def _failures(stages: Stages, checked: Sequence[CheckTable]) -> list[str]:
    # The table of preflight and verify is shown with its reasons below.
    tables = [results["table"] for results in checked]
    return [text for stage in stages.all for text in stage.failures if text not in tables]


def _max_rtts(preflight: Preflight) -> dict[str, dict[str, float | None]]:
    return {name: {peer["peer"]: peer["max_ms"] for peer in peers} for name, peers in preflight["round_trips"].items()}


def _stage_reports(stages: Stages) -> list[StageReport]:
    return [
        {
            "name": stage.name,
            "began_s": round(stage.began - stages.began, 1),
            "seconds": round(stage.ended - stage.began, 1),
            "changed": stage.changed,
            "failed": bool(stage.failed),
        }
        for stage in stages.all
    ]


def _handover(way: str, ended: HandoverResult) -> HandoverReport:
    receipt = ended["receipt"]
    parts = receipt.get("parts") or {}
    return {
        "to": way,
        "verdict": ended["verdict"],
        "summary": ended["summary"],
        "height": ended["height"],
        "hash": ended["hash"],
        "next_hash": receipt.get("hash_next"),
        "pause_s": ended["pause_s"],
        "clients_refused_s": parts.get("clients_refused_s"),
        "parts": {text: parts[key] for key, text in _PARTS.items() if key in parts},
        "downtime_parts": split_downtime(ended["pause_s"], parts),
        "blocks": dict(receipt.get("block_time_ns") or {}),
    }


def _headline(
    handovers: Sequence[HandoverReport], closing: RunSummary, *, failed: bool, changed: bool, check_mode: bool
) -> str:
    producers = [handover["to"] for handover in handovers if handover["verdict"] == "healthy"]
    incomplete = ", but the run did not complete" if failed else ""
    if "health" in closing and closing["health"]["state"] == DOWN:
        return "The chain is down"
    if producers:
        return f"The chain runs as a {producers[-1]}{incomplete}"
    if closing.get("resumed"):
        return f"Block production has resumed{incomplete}"
    if failed:
        return "The run failed"
    if check_mode:
        return "Check mode: nothing was changed"
    return "The members were updated" if changed else "Nothing was changed"


def _members(chain: ChainFacts, asked_last: Sequence[StatusRow]) -> list[MemberReport]:
    now = {row["member"]: row for row in asked_last}
    return [{**now.get(row["member"], row), "before": row["role"]} for row in chain["before"]]


def page(data: Report) -> str:
    templates = Environment(
        loader=FileSystemLoader(Path(__file__).parent), autoescape=True, trim_blocks=True, lstrip_blocks=True
    )
    templates.filters["sentence"] = as_sentence
    return templates.get_template("report.html.j2").render(
        data,
        bars=_bars(data),
        lines=list(map(_block_chart, data["handovers"])),
        longest_trip=max(
            (time for peers in data["round_trips"].values() for time in peers.values() if time), default=0
        ),
    )


def _bars(data: Report) -> list[Bar]:
    whole = max(float(data["seconds"]), 0.1)
    return [
        {
            **stage,
            "left": round(100 * stage["began_s"] / whole, 2),
            "width": max(round(100 * stage["seconds"] / whole, 2), 0.4),
        }
        for stage in data["stages"]
    ]


def _block_chart(handover: HandoverReport) -> BlockChart:
    """Return the blocks around a handover on a time axis: ten before it and ten after it."""
    last = handover["height"] or 0
    times = {int(height): int(time) / 1e9 for height, time in handover["blocks"].items()}
    near = {height: time for height, time in sorted(times.items()) if last - 10 <= height <= last + 11}
    if len(near) < 2 or last not in near or last + 1 not in near:
        return {}
    begin, end = min(near.values()), max(near.values())
    positions = {height: round(1 + 98 * (time - begin) / ((end - begin) or 1), 2) for height, time in near.items()}
    return {
        "blocks": [
            {"height": height, "left": percent, "after": height > last} for height, percent in positions.items()
        ],
        "left": positions[last],
        "width": round(positions[last + 1] - positions[last], 2),
        "first": min(near),
        "last": max(near),
    }
