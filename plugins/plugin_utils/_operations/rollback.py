# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether a rollback is possible without signing a height again. Nothing has been stopped at this point."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping

from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import LastBlock, Status
from .._findings.typed_command import typed_command
from .._health.stranded_blocks import committed_height, describe_heights, has_complete_leader, stored_height
from .._health.verification import recorded_last_block
from .._plan.approval import check_start
from .._plan.downtime import TO_SINGLE, describe_expected
from .._run.decision_results import RollbackCheck
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import height_of
from .rollback_da import describe_repair, needs_repair
from .rollback_refusals import (
    describe_absent_members,
    describe_unfit_target,
    find_crashing,
    find_refusal_reason,
    is_producing,
    list_unable_to_confirm,
    suggest_command,
)
from .rollback_state import RollbackState, describe_absent_signer, describe_single_sequencer, read_rollback_state
from .rollback_target import describe_orphan, rollback_command, warn_of_fork

Cause = t.Literal["requested", "failed_cutover", "membership_change"]
"""The parameter ``rollback_cause`` of the role."""

NOTHING_TO_DO: RollbackCheck = {
    "floor": 0,
    "behind": [],
    "heights_at_risk": None,
    "crashing": [],
    "is_sequencer_complete": False,
    "is_planned": False,
    "repairs_da": False,
    "steps": [],
}


def check_rollback(run: Run) -> RollbackCheck:
    """Return what the handover of a rollback has to know. Raises HaError if the rollback is refused."""
    cause: Cause = run.values["cause"]
    chain, cluster = run.chain, read_rollback_state(run)
    if cause == "requested" and chain["state"] != "single" and not chain["outdated"]:
        _refuse_wrong_target(run, cluster)
    check_start(run)
    last_block = recorded_last_block(run, Result.ROLLBACK_STATUS)
    if chain["state"] == "single":
        return NOTHING_TO_DO
    if chain["hosts_without_config"]:
        lost = ", ".join(chain["hosts_without_config"])
        raise HaError(
            f"Cannot roll back: the member configuration is missing on {lost}. Nothing was changed. To restore it, "
            f"run {typed_command('repair')} first, then {rollback_command(run)} again."
        )
    if cause == "failed_cutover":
        return _check_automatic(run, cluster, last_block)
    check = _check_requested(run, cluster, last_block)
    # A membership change has shown its plan, and its new cluster can repair a DA-included height.
    if cause != "requested":
        return check
    check["repairs_da"] = check["is_planned"] and needs_repair(run)
    return {**check, "steps": _list_steps(run, cluster, check)}


def _refuse_wrong_target(run: Run, cluster: RollbackState) -> None:
    """Raise HaError if another host is the single sequencer, or the target is down. No run picks another one."""
    if other := describe_single_sequencer(run):
        raise HaError(f"Cannot roll back. {other} Nothing was changed.")
    profile = run.profiles.get(run.sequencer)
    is_down = profile is None or profile["mode"] == Mode.ABSENT
    if is_down and cluster.size and not run.settings.get("evnode_rollback_trust"):
        raise HaError(str(describe_absent_members(run, cluster)))


def _check_automatic(run: Run, cluster: RollbackState, last_block: LastBlock) -> RollbackCheck:
    """Prepare the rollback after a failed cutover. It is never refused, because block production has stopped.

    This run has created the cluster, so its members were reachable a minute ago. The handover counts them itself.
    """
    statuses = run.results.statuses(Result.ROLLBACK_STATUS)
    joiners = cluster.without([run.sequencer]).members
    floor = max_height(statuses, last_block)
    own_height = max(height_of(statuses[run.sequencer]) if run.sequencer in statuses else 0, last_block.get("n") or 0)
    # Once the joiners have left the cluster, no further block can be committed, and their logs are final.
    are_logs_final = len(joiners) == cluster.size - 1 and all(
        status["mode"] == Mode.FOLLOWER and status["logged_height"] is not None for status in joiners.values()
    )
    committed = committed_height(cluster.members, cluster.size)
    return {
        **NOTHING_TO_DO,
        "floor": floor,
        "crashing": find_crashing(joiners),
        "is_sequencer_complete": are_logs_final and own_height >= max(floor, committed),
    }


def _check_requested(run: Run, cluster: RollbackState, last_block: LastBlock) -> RollbackCheck:
    """Check a rollback that the operator has asked for, also as part of a membership change. Raises HaError."""
    trust = str(run.settings.get("evnode_rollback_trust") or "")
    floor = max_height(run.results.statuses(Result.ROLLBACK_STATUS), last_block)
    check: RollbackCheck = {**NOTHING_TO_DO, "floor": floor, "behind": cluster.list_behind(run.sequencer)}
    if trust:
        _refuse_forced(run, cluster, trust)
        if warn_of_fork(run):  # the blocks that the target lacks may be those of the other history
            check["behind"] = []
        return {**check, "heights_at_risk": _describe_risk(cluster, run.sequencer, floor)}
    _refuse_unforced(run, cluster)
    # If a store could not be read, the handover finds out whether any has the logged blocks, and aborts otherwise.
    if not has_complete_leader(cluster.members):
        check["floor"] = max(floor, committed_height(cluster.members, cluster.size))
    return {**check, "is_planned": is_producing(run, cluster)}


def _refuse_unforced(run: Run, cluster: RollbackState) -> None:
    if refusal := describe_absent_members(run, cluster):
        raise HaError(refusal)
    if reason := find_refusal_reason(run, cluster, run.sequencer):
        is_requested = run.values["cause"] == "requested"
        other_way = suggest_command(run, cluster, list_unable_to_confirm(cluster)) if is_requested else ""
        raise HaError(f"Cannot roll back. {reason} Nothing was changed.{other_way}")
    for result in run.results.by_member(Result.ROLLBACK_STATUS).values():
        if result and result.get("hanging"):
            raise HaError(result["hanging"])


def _refuse_forced(run: Run, cluster: RollbackState, trust: str) -> None:
    """The operator vouches for what the hosts cannot know. What they do know overrules that."""
    if trust != run.sequencer:
        raise HaError(
            f"Cannot roll back. evnode_rollback_trust is {trust}, but a membership change rolls back to "
            f"{run.sequencer}, the host in evnode_sequencer. Nothing was changed. To keep the block store of {trust}, "
            f"first run {typed_command('rollback', evnode_rollback_trust=trust)} on its own."
        )
    # It does without a member that cannot start.
    silent = [name for name, status in cluster.members.items() if not status["height"] and name != trust]
    problem = describe_absent_signer(run, cluster) or describe_unfit_target(run, cluster.without(silent), trust)
    if problem:
        raise HaError(f"Cannot roll back. {problem} Nothing was changed.")


def _describe_risk(cluster: RollbackState, sequencer: str, floor: int) -> str:
    """Return the heights that a rollback from the sequencer's own store may sign again."""
    own = stored_height(cluster.members[sequencer]) if sequencer in cluster.members else None
    stores = [stored_height(status) or 0 for status in cluster.members.values()]
    # An execution client's newest block may be an abandoned one.
    executed = [client["height"] - 1 for status in cluster.members.values() if (client := status["execution"])]
    lost = [refusal["logged_height"] for status in cluster.members.values() if (refusal := status.get("start_refusal"))]
    highest = max(floor, committed_height(cluster.members, cluster.size), *stores, *executed, *lost)
    is_stuck = own is not None and cluster.is_needed(sequencer) and cluster.count_missing_blocks(sequencer)
    if own is None:
        risk = f"Its height is unknown. The chain has reached block {highest}, and any block that it lacks is lost"
    elif own < highest and (is_stuck or not has_complete_leader(cluster.members)):
        risk = f"It lacks {describe_heights(range(own + 1, highest + 1))}"
    else:
        risk = f"It has block {own}. Any later block that it has not stored when it leaves the cluster is lost"
    return (
        f"WARNING: evnode_rollback_trust continues the chain from the block store of {sequencer}. {risk}. The single "
        "sequencer signs the missing heights again, which is a fork for every node that has those blocks."
    )


def max_height(statuses: Mapping[str, Status], last_block: LastBlock) -> int:
    """Return the greatest height that a member reports, or that of the last handover if it is greater."""
    heights = [status["height"] for status in statuses.values() if status["height"] is not None]
    return max([*heights, int(last_block.get("n") or 0)])


def _list_steps(run: Run, cluster: RollbackState, check: RollbackCheck) -> list[str]:
    """Return the target and the expected downtime of ``--tags rollback``, and then its steps."""
    steps = [f"{run.sequencer} will continue as the single sequencer. {describe_expected(run, TO_SINGLE)}"]
    status = cluster.members.get(run.sequencer)
    if needs_repair(run) and not run.settings.get("evnode_repair_da"):
        steps.append(describe_repair(run, is_planned=check["is_planned"]))
    elif status and status["leader"] is False and not run.settings.get("evnode_rollback_trust"):
        steps.append(
            f"If all members are in sync, leadership moves to {run.sequencer} first, so that its DA-included height "
            "does not freeze. That adds a downtime of about two block times."
        )
    if others := list(cluster.without([run.sequencer]).members):
        role = "full nodes" if len(others) > 1 else "a full node"
        steps.append(f"{', '.join(others)} will leave the cluster after one last block and follow the chain as {role}.")
    if orphan := describe_orphan(run, run.sequencer, cluster.members):
        steps.append(f"WARNING: {orphan} See docs/troubleshoot/fork.md#orphaned-block.")
    if warning := warn_of_fork(run):
        steps.append(warning)
    return steps
