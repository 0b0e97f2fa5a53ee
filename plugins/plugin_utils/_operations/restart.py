# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a rolling restart, and report which members it has restarted and why."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from ...module_utils._election.successor_rule import SuccessorRule
from ...module_utils._node import da_client
from ...module_utils._system.errors import HaError
from .._discovery.availability import describe_quorum
from .._findings.finding import BLOCK, format_table
from .._findings.typed_command import typed_command
from .._health.da import da_results, is_frozen, node_settings, repair_start_heights
from .._health.da_access import access_problem
from .._health.in_sync import REPLACE_HINT
from .._plan.downtime import describe_expected_transfer, describe_longest_wait
from .._run.decision_results import RestartOrder, RestartScope
from .._run.maintenance import in_maintenance
from .._run.module_results import RestartResult
from .._run.registered import Result, Variable
from .._run.run import Run
from .._run.running_nodes import block_times, find_leaders, find_raft_nodes
from .._run.vault import Verbatim
from . import chain_file
from .client_upgrade import HALT_HINT, PROGRAM
from .successor import rank_successors, read_rule

_ALL = "all"
_BINARIES = {"evnode_program": "the binary", PROGRAM: "the execution client"}
_REBOOT = "evnode_reboot is set"


class RestartReport(t.TypedDict):
    lines: t.Sequence[str]


def restart_scope(run: Run) -> Verbatim[RestartScope]:
    """Return the members that this run may restart, and those that it works without.

    Raises HaError if a restart would leave no quorum.
    """
    chain, raft_nodes = run.chain, find_raft_nodes(run.results.statuses(Result.RESTART_BEFORE))
    unreadable = list(chain["down"])
    if run.values["only_followers"]:
        leaders = find_leaders(run.results.statuses(Result.RESTART_BEFORE))
        return {
            "selected": [name for name in run.names if name not in leaders],
            "down": [],
            "requested": [],
            "frozen": {},
        }
    setting = run.settings.get("evnode_restart")
    named = [] if _ALL in setting else setting
    stopped = [name for name in run.names if name not in unreadable and name not in raft_nodes]
    # While a host is unreadable, only repair and migrate start members: they first check for outdated Raft logs.
    down = [*unreadable, *(name for name in stopped if unreadable or (named and name not in named))]
    selected = [name for name in run.names if name in (named or run.names) and name not in down]
    start = f"To start stopped members, run {typed_command('repair')}"
    if refused := [name for name in named if name in down]:
        remedy = start if set(refused) & set(stopped) else REPLACE_HINT
        raise HaError(
            f"Cannot restart {', '.join(refused)}, because {', '.join(unreadable)} could not be queried. Nothing was "
            f"changed. {remedy}"
        )
    available = len(run.names) - len(down)
    if available <= chain["cluster"]["quorum"] and (not selected or set(selected) - set(stopped)):
        raise HaError(
            f"Members are down: {', '.join(down)}. {describe_quorum(len(run.names), available)} Nothing was "
            f"changed. {REPLACE_HINT}. {start}"
        )
    frozen = _find_frozen(run, selected, is_named=bool(setting)) if run.settings.get("evnode_repair_da") else None
    selected = selected if frozen is None else list(frozen)
    return {"selected": selected, "down": down, "requested": selected if setting else [], "frozen": frozen or {}}


def _find_frozen(run: Run, names: Sequence[str], *, is_named: bool) -> dict[str, int]:
    """Return the DA height from which each frozen member has to read again."""
    statuses, settings = run.results.statuses(Result.RESTART_BEFORE), node_settings(run, run.find_sequencer_profile())
    da_statuses = {name: da for name in names if name in statuses and (da := statuses[name]["da"])}
    heights = repair_start_heights(statuses)
    return {name: heights[name] for name, da in da_statuses.items() if is_named or is_frozen(da, settings)}


def restart_order(run: Run) -> RestartOrder:
    """Return the members that need a restart, in order, and the ``steps`` for check mode.

    Raises HaError if the node of one of them would fail to start.
    """
    scope, statuses = run.result(Result.RESTART_SCOPE), run.results.statuses(Result.RESTART_BEFORE)
    examined = {name: result or {} for name, result in run.results.by_member(Result.RESTART_EXAMINED).items()}
    reboots = run.settings.get("evnode_reboot") and not run.values["only_followers"]
    reasons = {
        name: reason
        for name in scope["selected"]
        if (reason := _REBOOT if reboots else examined[name].get("restart_reason"))
    }
    if errors := {name: examined[name]["start_error"] for name in reasons if examined[name].get("start_error")}:
        raise HaError(f"{'. '.join(_group_errors(errors))}. No member was restarted.")
    # These need no restart, but an interrupted upgrade has to be completed, or the unit enabled.
    incomplete = [name for name in scope["selected"] if examined[name].get("is_incomplete")]
    running, leaders = find_raft_nodes(statuses), find_leaders(statuses)
    # Stopped members are started first, so they count.
    rule = read_rule(run, next(iter(leaders), ""), list(statuses), Result.RESTART_BEFORE)
    ranking = rank_successors(rule, run.names, statuses)
    if _installs_files(run) or statuses.keys() - set(running):  # the last follower takes over
        ranking.sort(key=rule.rank, reverse=True)
    failing = [name for name, status in statuses.items() if status["crashes"] or status["unit_active"] is False]
    # Stopped members come first, because the others are restarted only while these are in sync.
    order = sorted(
        (name for name in scope["selected"] if name in reasons or name in incomplete),
        key=lambda name: (name in running, name not in failing, name in leaders, ranking.index(name)),
    )
    restarts = [name for name in order if name in reasons]
    steps = [*_planned_steps(run, restarts, reasons), *_remaining_work(run, scope)]
    states = run.part(Result.NODE_CONFIG_CHECKED, lambda each: each["states"]) or {}
    changed = [name for name in order if name in states and states[name]["changes"]]
    previews = {name: result for name, result in run.results.by_member(Result.RESTART_PREVIEW).items() if result}
    harmless = [
        name
        for name, preview in previews.items()
        if not preview.get("restart_reason") and any(file["changed"] for file in preview.get("files", ()))
    ]
    # Without a quorum, no member can prove anything alone.
    together = [name for name in changed if name in failing] if len(running) < run.chain["cluster"]["quorum"] else []
    return {
        "order": order,
        "steps": steps,
        "changed_members": changed,
        "canary": _choose_canary(run, order, changed, running, leaders, rule),
        "written_first": [*harmless, *together],
    }


def _group_errors(errors: Mapping[str, str]) -> Iterator[str]:
    """Yield an error that differs only in the member's name once, with the other members that have it."""
    members: dict[str, list[str]] = {}
    for name, error in errors.items():
        members.setdefault(error.replace(name, "", 1), []).append(name)
    for first, *others in members.values():
        yield errors[first] + (f" (likewise on {', '.join(others)})" if others else "")


def _choose_canary(
    run: Run,
    order: Sequence[str],
    changed: Sequence[str],
    running: Sequence[str],
    leaders: Sequence[str],
    rule: SuccessorRule,
) -> str | None:
    """Return the member that takes over from a leader that is about to get new settings or a new binary.

    The first one, so that a quorum keeps proven files. With a new binary or chain file the last one, so that no old
    node follows it.
    """
    followers = [name for name in order if name not in leaders]
    upgrade = run.find_result(Result.RESTART_UPGRADE)
    if upgrade and not upgrade["needs_canary"]:
        return None
    client_upgrade = run.find_result(Result.RESTART_CLIENT_UPGRADE)
    plans = [plan for plan in (upgrade, client_upgrade, chain_file.find_plan(run)) if plan]
    if not set(leaders) & {*changed, *(name for plan in plans for name in plan["due"])}:
        return None
    if not followers:  # an earlier run has updated them
        candidates = [name for name in running if name not in leaders]
        for plan in plans:
            if plan["upgraded"] or not changed:
                candidates = [name for name in candidates if name in plan["upgraded"]]
        return next(iter(rank_successors(rule, candidates, run.results.statuses(Result.RESTART_BEFORE))), None)
    if _installs_files(run) or set(followers) - set(running):
        return followers[-1]
    return followers[0]


def _planned_steps(run: Run, order: Sequence[str], reasons: Mapping[str, str]) -> Iterator[str]:
    if not order:
        yield _nothing_to_apply(run)
        return
    if chain := chain_file.find_plan(run):
        yield from chain["lines"]
    reboots = ", rebooting each host" if run.settings.get("evnode_reboot") else ""
    pace = " one at a time," if len(order) > 1 else ""
    yield (
        f"Restart {', '.join(order)}{pace} with {_describe_update(run)}{reboots}. Each restart waits "
        "until the other members are in sync."
    )
    yield from (f"{name}: {reasons[name]}." for name in order)
    if order[-1] in find_leaders(run.results.statuses(Result.RESTART_BEFORE)):
        yield f"{order[-1]} is the leader, so its restart transfers leadership. {describe_expected_transfer(run)}"
    if run.settings.get(PROGRAM):
        yield HALT_HINT
    if reboots:
        yield "Each host's address is unavailable while it boots. Clients must use another member's in the meantime."


def restart_report(run: Run) -> RestartReport:
    """Return ``lines`` about each restart of this run, the downtime, and the members that are not up to date."""
    scope, order = run.result(Result.RESTART_SCOPE), run.result(Result.RESTART_ORDERED)["order"]

    def restarts(variable: Variable[RestartResult], names: Sequence[str]) -> dict[str, str]:
        reasons = run.results.parts(variable, lambda each: each["restart_reason"])
        return {name: reasons[name] for name in names if name in reasons}

    lines = [f"Restarted {name}: {reason}." for name, reason in restarts(Result.RESTART_JOINED, order).items()]
    if run.settings.get("evnode_reboot"):
        lines += [f"Rebooted {name}." for name in order]
    lines += [
        f"Restarted {name}: it got its final Raft timeouts." for name in restarts(Result.RESTART_SHORTENED, run.names)
    ]
    if lines:
        selected = scope["selected"]
        who = "All members" if len(selected) == len(run.names) else ", ".join(selected)
        verb = "runs" if len(selected) == 1 else "run"
        update = f"{who} {verb} with {_describe_update(run)}."
        lines.append(" ".join([update, _describe_max_gap(run), *_describe_client_wait(run)]))
    else:
        lines.append(_nothing_to_apply(run))
    return {"lines": [*lines, *chain_file.describe_result(run), *_remaining_work(run, scope)]}


def _describe_update(run: Run) -> str:
    binaries = []
    for setting, value in _list_binaries(run).items():
        checksum = run.settings.get(f"{setting}_sha256")
        binaries.append(f"{_BINARIES[setting]} {value}" + (f" (SHA-256 {checksum})" if checksum else ""))
    if chain := chain_file.find_plan(run):
        binaries.append(f"the chain file {chain['file']}" if chain["file"] else "the same chain rules")
    return " and ".join(binaries) or "the settings from the inventory"


def _installs_files(run: Run) -> bool:
    return bool(_list_binaries(run) or chain_file.find_plan(run))


def _list_binaries(run: Run) -> dict[str, str]:
    """Return the settings with which this run installs a binary."""
    return {setting: value for setting in _BINARIES if (value := run.settings.get(setting))}


def _nothing_to_apply(run: Run) -> str:
    if run.settings.get("evnode_repair_da"):
        return (
            "Nothing to repair: no restart would help a DA-included height. To force one, add -e evnode_restart=NAME."
        )
    members = "running member" if run.result(Result.RESTART_SCOPE)["down"] else "member"
    return f"Nothing to apply: no {members} needs a restart. To restart them anyway, add -e evnode_restart=all."


def _remaining_work(run: Run, scope: RestartScope) -> Iterator[str]:
    """Yield a line for each member that this run leaves out of date."""
    command = typed_command("restart")
    reasons = run.results.parts(Result.RESTART_EXAMINED, lambda each: each["restart_reason"])
    for name in run.names:
        if name in in_maintenance(run):
            yield f"{name} is in maintenance and was not updated. When it is back, run {command}"
        elif name in run.chain["down"]:
            binary = f" with the same {' and '.join(_list_binaries(run))}" if _list_binaries(run) else ""
            yield (
                f"{name} could not be queried and was not updated. The Raft timeouts stay as they are until all "
                f"members are reachable. When it is back, run {command}{binary}"
            )
        elif name in scope["down"]:
            yield f"{name} is down and was not started. To start it, run {typed_command('repair')}"
        elif name not in scope["selected"] and name in reasons:
            yield f"Restart pending on {name}: {reasons[name]}. To apply it, run {command}"


def _describe_max_gap(run: Run) -> str:
    """Return a sentence about the longest time between two blocks since the run began, as far as they were read."""
    first = max((status["height"] or 0 for status in run.results.statuses(Result.RESTART_BEFORE).values()), default=0)
    times = {int(height): time for height, time in block_times(run.results.statuses(Result.RESTART_AFTER)).items()}
    since = [time for height, time in times.items() if height >= first]
    if len(since) < 2:
        return "The downtime is unknown, because the new blocks could not be read."
    longest_s = max(later - earlier for earlier, later in pairwise(since)) / 1e9
    blocks = "blocks" if min(times) <= max(first, 1) else f"the last {len(since)} blocks"
    return f"Longest gap between {blocks}: {longest_s:.1f} s."


def _describe_client_wait(run: Run) -> list[str]:
    variables = (Result.RESTART_JOINED, Result.RESTART_TRANSFERRED)
    transfers = [run.results.parts(variable, lambda each: each["transfer"]) for variable in variables]
    return describe_longest_wait([times for by_member in transfers for times in by_member.values()])


def require_da_access(run: Run) -> None:
    """Raise HaError if a DA node refuses the settings with which a member is about to be restarted.

    A member whose current settings are refused too may be restarted, because that makes nothing worse.
    """
    refusals = (da_client.TOKEN_REJECTED, da_client.READ_ONLY, da_client.CANNOT_SUBMIT)
    problems = [
        problem
        for name, da_result in da_results(run, Result.VERIFICATION_DA_ACCESS).items()
        if "access" in da_result
        and da_result["access"]["result"] in refusals
        and not ("current_access" in da_result and da_result["current_access"]["result"] in refusals)
        and (problem := access_problem(name, da_result["access"], BLOCK))
    ]
    if problems:
        raise HaError(
            f"A DA node refuses the settings in the inventory. Nothing was changed.\n{format_table(problems)}"
        )
