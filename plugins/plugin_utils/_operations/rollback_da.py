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
    da_readings,
    describe_inclusion_lag,
    inclusion_lag_s,
    is_frozen,
    node_settings,
    repair_start_heights,
)
from .._health.da_access import MANUAL as DA_MANUAL
from .._health.da_access import access_problem
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import find_leaders
from .._run.vault import Verbatim
from .gates import SyncCheck, describe_lag, split_by_sync
from .successor import choose_successor, read_rule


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


_WITHOUT_REPAIR = "To roll back without the repair, omit evnode_repair_da."


class DaRepair(t.TypedDict, total=False):
    """``start_height``: the DA height from which the host reads again. ``successor``: who takes over if it leads."""

    start_height: int
    successor: str


def plan_repair_before_rollback(run: Run) -> Verbatim[DaRepair]:
    """Return the restart of the sequencer's host, nothing if it needs none. Raises HaError if it is not safe."""
    statuses, (in_sync, lagging) = run.results.statuses(Result.VERIFICATION_REFERENCE), split_by_sync(run)
    if lagging or run.chain["state"] != "cluster" or run.chain["membership_differences"]:
        other = "A member is lost, or a migration or membership change is pending"
        reason = f"Not in sync: {describe_lag(lagging)}" if lagging else other
        raise HaError(f"The DA repair needs a cluster with all members in sync. {reason}. {_WITHOUT_REPAIR}")
    start_height = repair_start_heights(statuses).get(run.sequencer)
    if start_height is None:
        raise HaError(f"The DA heights of {run.sequencer} could not be read. Run again. {_WITHOUT_REPAIR}")
    if not inclusion_lag_s(statuses[run.sequencer]):
        return {}
    return {"start_height": start_height, "successor": choose_successor(run, run.sequencer, in_sync)}


def require_repaired(run: Run) -> Verbatim[SyncCheck]:
    """Raise HaError unless the sequencer's host leads and is up to date. Only then is every submission its own."""
    if inclusion_lag_s(run.results.statuses(Result.VERIFICATION_REFERENCE).get(run.sequencer)):
        problem = f"the DA-included height of {run.sequencer} is still behind"
    elif find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT)) != [run.sequencer]:
        problem = f"{run.sequencer} did not become the leader"
    else:
        return {"leader": run.sequencer}
    raise HaError(f"The rollback was not started, because {problem}. Run the same command again. {_WITHOUT_REPAIR}")


class DaWarnings(t.TypedDict):
    lines: t.Sequence[str]


def rollback_warnings(run: Run) -> DaWarnings:
    """Return warnings about the DA access of the single sequencer that a rollback will start. Never raises."""
    name = run.sequencer
    reading = da_readings(run, Result.ROLLBACK_DA).get(name, {})
    access, progress = reading.get("access"), reading.get("progress")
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
    elif reading.get("msg"):
        lines.append(f"WARNING: {name}: The single sequencer's DA access could not be checked: {reading['msg']}")
    is_repaired = run.settings.get("evnode_repair_da")
    settings = node_settings(run, run.find_sequencer_profile())
    # A real run does not stop here, so it is too late for the setting. It reports the freeze at its end.
    if progress and not is_repaired and run.variable("ansible_check_mode") and is_frozen(progress, settings):
        remedy = f"To repair it first, add -e evnode_repair_da=true. See {DA_MANUAL}#frozen-included-height."
        label, cost = ("WARNING", ", and will not prune later blocks") if prunes_blocks(settings) else ("NOTE", "")
        lines.append(
            f"{label}: {name}: [{DA_INCLUDED_BEHIND.id}] Its {describe_inclusion_lag(progress)}, and frozen. A single "
            f"sequencer does not catch up{cost}. {remedy}"
        )
    return {"lines": lines}
