# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which stopped members of a cluster may start while some hosts are unreachable.

A wrong start causes double-signing: a lagging member and one with outdated state form a quorum, and the blocks that
both lack may be on the host that is down. ``lab/model/outage.py`` searches for such starts with this function.
"""

from __future__ import annotations

import types
import typing as t
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils._node.quorum import quorum
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import StartRefusal
from .._run.cluster_end import find_cluster_end
from .._run.decision_results import OutageRecovery
from .._run.members import hosts_from, list_catching_up
from .._run.registered import Result
from .._run.run import Run


class Report(t.NamedTuple):
    """The state of the member on a reachable host."""

    name: str
    mode: str | None
    """``raft``, ``follower`` or ``single``; ``unmanaged`` or ``absent`` if the host has no mode link."""
    runs: bool
    """Whether the node's unit is active."""
    cluster: int = 0
    """The number of the last cluster that this host was a member of."""
    log: int = 0
    """The index of the newest entry in its Raft log; 0 if there is none but the membership.

    Read it after the hosts have reported ``recorded``: the log of a running member grows.
    """
    recorded: Mapping[str, int] = types.MappingProxyType({})
    """By member, this one included, the highest ``log`` that this host has recorded in the cluster of this number."""
    obstacles: Sequence[str] = ()
    """What prevents a start, as text: a fence, handover, promise, checkpoint, incomplete copy or full disk."""
    refusal: StartRefusal | None = None
    """Why its own unit does not start the stopped node."""


class StartDecision(t.NamedTuple):
    """``start``: the members to start. ``reason``: why others stay stopped, empty if none does.

    ``awaited``: the host that has to come back first, empty if no host is awaited.
    """

    start: tuple[str, ...]
    reason: str = ""
    awaited: str = ""


def choose_members_to_start(reports: Sequence[Report], members: Sequence[str]) -> StartDecision:
    """Return which stopped members may start. ``members``: the names of all members of the cluster.

    No member starts if a quorum would need one whose state may be outdated.
    """
    stopped = [report for report in reports if report.name in members and not report.runs]
    if not stopped:
        return StartDecision(())
    if alone := [report.name for report in reports if _produces_alone(report)]:
        names = " and ".join(alone)
        return StartDecision(
            (), f"{names} is set up as a single sequencer, so starting a member could cause a split brain"
        )
    running = [report for report in reports if report.name in members and report.runs and report.mode == Mode.RAFT]
    needed = quorum(len(members))
    refused = {report.name: why for report in stopped if (why := _why_stopped(report, reports))}
    # The running members are no quorum yet. A start could give an outdated one the votes that it lacks.
    outdated = {report.name: why for report in running if (why := next(_outdated_reasons(report, reports), ""))}
    if len(running) < needed and outdated:
        return StartDecision(
            (),
            f"{_join_reasons(outdated)}. Stop that node before you start another member",
            _awaited_member(reports, members),
        )
    start = tuple(report.name for report in stopped if report.name not in refused)
    if len(running) + len(start) >= needed:
        return StartDecision(start, _join_reasons(refused))
    reason = f"a quorum is {needed} of {len(members)} members, but only {len(running) + len(start)} can run"
    return StartDecision(
        (), "; ".join(filter(None, [reason, _join_reasons(refused)])), _awaited_member(reports, members)
    )


def _produces_alone(report: Report) -> bool:
    """Return whether a host produces blocks without a cluster, or does so once its node starts."""
    return report.mode == Mode.SINGLE or (report.runs and report.mode not in (Mode.RAFT, Mode.FOLLOWER))


def _why_stopped(report: Report, reports: Sequence[Report]) -> str:
    """Return why a stopped member may not start; empty if it may."""
    if report.mode != Mode.RAFT:
        return f"is in mode {report.mode}"
    if report.refusal:
        return f"has {report.refusal['found']}"
    if report.obstacles:
        return f"has {' and '.join(report.obstacles)}".replace("=NAME", f"={report.name}")
    return next(_outdated_reasons(report, reports), "")


def _outdated_reasons(report: Report, reports: Sequence[Report]) -> Iterator[str]:
    """Yield each sign that a member's state is older than a state that it had before."""
    newest = max(other.cluster for other in reports)
    if report.cluster != newest:
        yield f"belongs to cluster {report.cluster}, but the current cluster is {newest}"
    if not report.log:
        yield "has an empty Raft log"
    for other in reports:
        recorded = other.recorded.get(report.name, 0) if other.cluster == newest else 0
        if report.log < recorded:
            yield f"has an outdated Raft log: it ends at entry {report.log}, but {other.name} saw it reach {recorded}"


def _awaited_member(reports: Sequence[Report], members: Sequence[str]) -> str:
    """Return the unreachable member with the longest recorded Raft log, empty if all are reachable."""
    newest = max(report.cluster for report in reports)
    lost = [name for name in members if name not in {report.name for report in reports}]

    def recorded(name: str) -> int:
        return max(report.recorded.get(name, 0) for report in reports if report.cluster == newest)

    return max(lost, key=recorded, default="")


def _join_reasons(refused: Mapping[str, str]) -> str:
    return "; ".join(f"{name} {why}" for name, why in refused.items())


def read_reports(run: Run) -> tuple[list[Report], list[str]]:
    """Return the report of each reachable host, and the names of all members."""
    profiles = run.profiles
    newest = max((int(profile["cluster"]) for profile in profiles.values()), default=0)
    membership: Mapping[str, str] = next(
        (
            profile["membership"]
            for profile in profiles.values()
            if profile["cluster"] == newest and profile["membership"]
        ),
        {},
    )
    names = run.roster.name_members(newest)
    recorded = run.results.parts(Result.RECOVERY_RECORDED, lambda each: each["report"])
    reports = [
        Report(
            name=name,
            **{
                **report,
                "recorded": {
                    names.get(node_id, node_id): index for node_id, index in recorded[name]["recorded"].items()
                },
            },
        )
        for name, report in run.results.parts(Result.RECOVERY_OUTAGE, lambda each: each["report"]).items()
        if name in recorded
    ]
    # Every member had lost its configuration, and has one again that was built from the inventory.
    return reports, [names.get(node_id, node_id) for node_id in membership] or run.names


def _explain_start(run: Run) -> str:
    if run.tags.selected & {"resume", "repair"}:
        return ""
    if run.chain["unread"]:
        return ", because another host is unreachable"
    return ", because too few members were running for a quorum" if run.chain["lacks_quorum"] else ""


def recover_from_outage(run: Run) -> OutageRecovery:
    """Return the stopped members to ``start`` together, and a ``sentence`` about them."""
    hosts = hosts_from({name: run.profiles.get(name) for name in run.names})
    reports, members = read_reports(run)
    # Only in these states is the run's cluster the one that they have left.
    catching_up = list_catching_up(hosts) if run.chain["state"] in ("committed", "cluster") else []
    left = [
        each.name
        for each in reports
        if each.mode == Mode.FOLLOWER and each.name in catching_up and not hosts[each.name].lost_address
    ]
    reports = [each._replace(mode=Mode.RAFT, runs=False) if each.name in left else each for each in reports]
    decision = choose_members_to_start(reports, members)
    # After a forced rollback, the members that missed it can be a quorum, and the single sequencer may be unreachable.
    if decision.start and (end := find_cluster_end(hosts, run.ids)):
        verb = "has" if end.is_certain else "may have"
        decision = StartDecision((), f"according to {', '.join(end.witnesses)}, a rollback {verb} ended their cluster")
    sentences = [f"Started {', '.join(decision.start)}{_explain_start(run)}."] if decision.start else []
    if decision.reason:
        awaited = f" Bring {decision.awaited} back first." if decision.awaited else ""
        sentences.append(f"Some members were left stopped: {decision.reason}.{awaited}")
    rejoin = [name for name in decision.start if name in left]
    return {"start": list(decision.start), "rejoin": rejoin, "sentence": " ".join(sentences)}
