# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the DA-included height of the sequencer's host advancing across a rollback.

A single sequencer never reads the DA layer, so it would wait forever for whatever its host has missed as a member.
"""

from __future__ import annotations

import typing as t

from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from .._config.pruning import prunes_blocks
from .._findings.finding import WARN, as_sentence
from .._health.da import (
    DA_INCLUDED_BEHIND,
    da_results,
    describe_inclusion_lag,
    inclusion_lag_s,
    is_frozen,
    node_settings,
    repair_start_heights,
)
from .._health.da_access import MANUAL as DA_MANUAL
from .._health.da_access import access_problem
from .._run.decision_results import DaRepair
from .._run.registered import Result
from .._run.results import reason_of
from .._run.run import Run
from .._run.running_nodes import find_leaders
from .._run.vault import Verbatim
from .gates import SyncCheck, describe_lag, split_by_sync
from .stop_gate import require_restartable
from .successor import choose_successor, read_rule

_REPAIR_STEPS = (Result.ROLLBACK_REPAIR, Result.ROLLBACK_RESTARTED, Result.ROLLBACK_ADVANCED)


def plan_transfer_before_rollback(run: Run) -> Verbatim[SyncCheck]:
    """Return the transfer to the sequencer's host, or nothing if it is not safe or would not help."""
    missing = run.chain["missing"]
    if len(run.chain["membership_differences"]) > len(missing):
        return {}
    lag_s = inclusion_lag_s(run.results.statuses(Result.VERIFICATION_REFERENCE).get(run.sequencer))
    in_sync, lagging = split_by_sync(run)
    leaders = find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT))
    if lag_s or lagging or len(leaders) != 1 or run.sequencer in leaders:
        return {}
    needed = quorum(len(run.names) + len(missing))  # lost members keep their votes
    rule = read_rule(run, leaders[0], in_sync, Result.VERIFICATION_REFERENCE)
    if rule._replace(quorum=needed).find_quorum_problem(run.sequencer):
        return {}
    return {"leader": leaders[0], "successor": run.sequencer}


def needs_repair(run: Run) -> bool:
    """Return whether the sequencer's host would stop pruning for good, because its DA-included height lags."""
    status = run.results.statuses(Result.ROLLBACK_STATUS).get(run.sequencer)
    if not status or not status["da"] or not inclusion_lag_s(status):
        return False
    return prunes_blocks(node_settings(run, run.find_sequencer_profile()))


def describe_repair(run: Run, *, is_planned: bool) -> str:
    """Return what a rollback does about the lag that ``needs_repair`` has found."""
    if not is_planned:
        return _warn_of_freeze(run, "A rollback that is forced, or ends an outage, does not wait for a repair")
    return (
        f"The DA-included height of {run.sequencer} lags, which would stop its pruning for good. If all members are in "
        "sync, its node restarts first and becomes the leader. That can take some minutes and two short downtimes. The "
        "rollback continues even if this repair fails."
    )


def plan_repair_before_rollback(run: Run) -> Verbatim[DaRepair]:
    """Return the restart of the sequencer's host, if it needs one. Raises HaError if it is not safe."""
    statuses, (in_sync, lagging) = run.results.statuses(Result.VERIFICATION_REFERENCE), split_by_sync(run)
    if lagging or run.chain["state"] != "cluster" or run.chain["membership_differences"]:
        other = "A member is lost, or a migration or membership change is pending"
        reason = f"Not in sync: {describe_lag(lagging)}" if lagging else other
        raise HaError(f"The repair needs a cluster with all members in sync. {reason}")
    start_height = repair_start_heights(statuses).get(run.sequencer)
    if start_height is None:
        raise HaError(f"The DA heights of {run.sequencer} could not be read")
    included = _read_included_height(run)
    if not inclusion_lag_s(statuses[run.sequencer]):
        return {"included": included}
    for result in run.results.by_member(Result.VERIFICATION_DA).values():
        if problem := reason_of(result) or (result or {}).get("hanging"):
            raise HaError(problem)
    require_restartable(run, [run.sequencer])
    successor = choose_successor(run, run.sequencer, in_sync)
    return {"included": included, "start_height": start_height, "successor": successor}


def _read_included_height(run: Run) -> int:
    status = run.results.statuses(Result.VERIFICATION_REFERENCE).get(run.sequencer)
    return status["da"]["included"] if status and status["da"] else 0


class Refreeze(t.TypedDict):
    is_refrozen: bool


def check_refreeze_before_rollback(run: Run) -> Refreeze:
    """Return whether the repair has advanced the height, which lags again. A restart or transfer can freeze it."""
    before = (run.results.get(Result.ROLLBACK_REPAIR, run.sequencer) or {}).get("included")
    lag_s = inclusion_lag_s(run.results.statuses(Result.VERIFICATION_REFERENCE).get(run.sequencer))
    return {"is_refrozen": bool(lag_s) and before is not None and _read_included_height(run) > before}


class RepairOutcome(t.TypedDict):
    lines: t.Sequence[str]


def evaluate_repair_before_rollback(run: Run) -> RepairOutcome:
    """Return a warning if the repair has failed. With ``evnode_repair_da``, raise HaError instead."""
    problem = _find_repair_problem(run)
    if problem is None:
        return {"lines": [f"The DA-included height of {run.sequencer} is up to date."]}
    if run.settings.get("evnode_repair_da"):
        raise HaError(
            f"The rollback was not started, because the DA-included height was not repaired. {as_sentence(problem)} "
            "Run the same command again. To roll back even without the repair, omit evnode_repair_da."
        )
    return {"lines": [_warn_of_freeze(run, problem)]}


def _find_repair_problem(run: Run) -> str | None:
    """Return None if the sequencer's host leads and is up to date. Only then is every submission its own."""
    for step in _REPAIR_STEPS:
        result = run.results.get(step, run.sequencer)
        if result and (reason := reason_of(result)):
            return reason
    if inclusion_lag_s(run.results.statuses(Result.VERIFICATION_REFERENCE).get(run.sequencer)):
        return f"The DA-included height of {run.sequencer} is still behind"
    if find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT)) != [run.sequencer]:
        return f"Leadership did not move to {run.sequencer}"
    return None


def _warn_of_freeze(run: Run, cause: str) -> str:
    return (
        f"WARNING: {run.sequencer}: [{DA_INCLUDED_BEHIND.id}] The rollback continues without a repaired DA-included "
        f"height, so the single sequencer may stop pruning. {as_sentence(cause)} See "
        f"{DA_MANUAL}#frozen-single-sequencer."
    )


class DaWarnings(t.TypedDict):
    lines: t.Sequence[str]


def rollback_warnings(run: Run) -> DaWarnings:
    """Return warnings about the DA access of the single sequencer that a rollback will start. Never raises."""
    name = run.sequencer
    da_result = da_results(run, Result.ROLLBACK_DA).get(name, {})
    access, progress = da_result.get("access"), da_result.get("progress")
    problem = access_problem(
        name,
        access,
        WARN,
        consequence="After the rollback, blocks will be produced but not published",
        where="in the single sequencer's configuration, then restart it",
    )
    lines = []
    if problem:
        lines.append(f"WARNING: {name}: [{problem.id}] {problem.message} {as_sentence(problem.remedy)}")
    elif da_result.get("msg"):
        lines.append(f"WARNING: {name}: The single sequencer's DA access could not be checked: {da_result['msg']}")
    settings = node_settings(run, run.find_sequencer_profile())
    is_repaired = run.settings.get("evnode_repair_da") or prunes_blocks(settings)
    # A real run does not stop here, so it is too late for the setting. It reports the freeze at its end.
    if progress and not is_repaired and run.variable("ansible_check_mode") and is_frozen(progress, settings):
        lines.append(
            f"NOTE: {name}: [{DA_INCLUDED_BEHIND.id}] Its {describe_inclusion_lag(progress)}, and frozen. A single "
            "sequencer does not catch up. To repair it first, add -e evnode_repair_da=true. See "
            f"{DA_MANUAL}#frozen-included-height."
        )
    return {"lines": lines}
