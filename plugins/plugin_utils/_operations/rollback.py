# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether a rollback is possible without signing a height again. Nothing has been stopped at this point."""

from __future__ import annotations

import typing as t
from collections import Counter
from collections.abc import Mapping, Sequence

from ...module_utils._node.lag import max_lag
from ...module_utils._node.pending_limit import MANUAL as PENDING_LIMIT_MANUAL
from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import LastBlock, Status
from .._config.pruning import prunes_blocks
from .._findings.finding import WARN, as_sentence
from .._findings.typed_command import typed_command
from .._health.da import (
    DA_INCLUDED_BEHIND,
    da_readings,
    describe_inclusion_lag,
    is_frozen,
    node_settings,
)
from .._health.da_access import MANUAL as DA_MANUAL
from .._health.da_access import access_problem
from .._health.in_sync import rebuild_command
from .._health.pending_limit import describe_pause
from .._health.stranded_blocks import (
    MANUAL,
    committed_height,
    describe_heights,
    find_stranded,
    has_complete_leader,
    stored_height,
)
from .._health.verification import recorded_last_block
from .._plan.approval import check_start
from .._plan.downtime import TO_SINGLE, describe_expected
from .._run.registered import Result
from .._run.results import Registered, reason_of
from .._run.run import Run
from .._run.running_nodes import block_age_s, block_time_of, height_of
from .rollback_target import (
    describe_avoidable_orphan,
    describe_orphan,
    describe_unequal_binaries,
    refuse_missing_target,
    rollback_command,
)

Cause = t.Literal["requested", "failed_cutover", "membership_change"]
"""The parameter ``rollback_cause`` of the role."""

_FAILOVER_S = 10.0
"""A chain that is electing a leader, or a busy host, does not count as stopped."""
NOTHING_TO_DO: RollbackCheck = {
    "floor": 0,
    "behind": False,
    "heights_at_risk": None,
    "crashing": [],
    "is_sequencer_complete": False,
    "is_planned": False,
    "steps": [],
}


class _Cluster(t.NamedTuple):
    """The members of the running cluster that were read, and how many members it has."""

    members: Mapping[str, Status]
    size: int


class DaWarnings(t.TypedDict):
    lines: t.Sequence[str]


class RollbackCheck(t.TypedDict):
    """``floor``: the highest block that is known to exist. ``behind``: whether the sequencer's host has to catch up.

    ``heights_at_risk``: the warning of a forced rollback. ``crashing``: the joiners that are in a crash loop
    after a failed cutover. ``is_sequencer_complete``: whether no member can have a block that the sequencer lacks.
    ``is_planned``: whether the rollback is not forced, and ends a cluster that produces blocks.
    """

    floor: int
    behind: bool
    heights_at_risk: str | None
    crashing: t.Sequence[str]
    is_sequencer_complete: bool
    is_planned: bool
    steps: t.Sequence[str]


def _read_cluster(run: Run) -> _Cluster:
    chain, statuses = run.chain, run.results.statuses(Result.ROLLBACK_STATUS)
    names = [*chain["raft_members"], *chain["waiting"]]
    return _Cluster({name: statuses[name] for name in names if name in statuses}, len(names) + chain["away"])


def _find_crashing(members: Mapping[str, Status]) -> list[str]:
    return [name for name, status in members.items() if status["crashes"] or "start" in status["reasons"]]


def check_automatic(run: Run, last_block: LastBlock) -> RollbackCheck:
    """Prepare the rollback after a failed cutover. It is never refused, because block production has stopped.

    This run has created the cluster, so its members were reachable a minute ago. The handover counts them itself.
    """
    cluster, statuses = _read_cluster(run), run.results.statuses(Result.ROLLBACK_STATUS)
    joiners = {name: status for name, status in cluster.members.items() if name != run.sequencer}
    floor = max_height(statuses, last_block)
    own_height = max(height_of(statuses[run.sequencer]) if run.sequencer in statuses else 0, last_block.get("n") or 0)
    # Once the joiners have left the cluster, no further block can be committed, and their logs are final.
    are_logs_final = len(joiners) == cluster.size - 1 and all(
        status["mode"] == Mode.FOLLOWER and status["logged_height"] is not None for status in joiners.values()
    )
    return {
        **NOTHING_TO_DO,
        "floor": floor,
        "crashing": _find_crashing(joiners),
        "is_sequencer_complete": are_logs_final and own_height >= max(floor, committed_height(*cluster)),
    }


def check_requested(run: Run, last_block: LastBlock) -> RollbackCheck:
    """Check a rollback that the operator has asked for, also as part of a membership change. Raise HaError."""
    cluster, statuses, results = (
        _read_cluster(run),
        run.results.statuses(Result.ROLLBACK_STATUS),
        run.results.by_member(Result.ROLLBACK_STATUS),
    )
    sequencer, trust = run.sequencer, str(run.settings.get("evnode_rollback_trust") or "")
    error = rollback_error(results, last_block, sequencer, trust, run.chain["missing"])
    is_planned = not trust and _is_producing(run, cluster)
    if not error and is_planned:
        error = _describe_abandoned(cluster)
    if not error and not trust:
        error = _describe_stranded(cluster, sequencer) or _describe_crash_loop(run, cluster)
        error = error or _describe_paused_leader(run, cluster, is_planned=is_planned)
    if refusal := error or _check_target(run, cluster, is_forced=bool(trust)):
        raise HaError(f"Cannot roll back. {refusal} Nothing was changed.")
    hanging = next((result["hanging"] for result in results.values() if (result or {}).get("hanging")), "")
    if hanging and not trust:
        raise HaError(hanging)
    floor = max_height(statuses, last_block)
    has_other_leader = any(status["leader"] for name, status in statuses.items() if name != sequencer)
    lag = floor - (height_of(statuses[sequencer]) if sequencer in statuses else 0)
    return {
        **NOTHING_TO_DO,
        # If a store could not be read, the handover finds out whether any has the logged blocks, and aborts otherwise.
        "floor": floor if trust or has_complete_leader(cluster.members) else max(floor, committed_height(*cluster)),
        "behind": has_other_leader and lag > max_lag(block_time_of(run.find_sequencer_profile())),
        "heights_at_risk": _describe_risk(cluster, sequencer, floor) if trust else None,
        "is_planned": is_planned,
    }


def _is_producing(run: Run, cluster: _Cluster) -> bool:
    intervals = [profile["longest_interval_s"] for profile in run.profiles.values() if profile["settings_known"]]
    ages = [age_s for status in cluster.members.values() if (age_s := block_age_s(status)) is not None]
    return bool(ages) and min(ages) <= 2 * max(intervals, default=1.0) + _FAILOVER_S


def _check_target(run: Run, cluster: _Cluster, *, is_forced: bool) -> str | None:
    if run.sequencer in cluster.members and cluster.members[run.sequencer].get("is_rebuilding"):
        return f"{run.sequencer} is being rebuilt. Finish that, or choose another target with evnode_rollback_to."
    # A forced rollback does without a member that cannot start.
    members = {name: status for name, status in cluster.members.items() if not is_forced or status["height"]}
    if unequal := describe_unequal_binaries(run, members):
        return unequal
    # An orphaned block must not prolong an outage. The steps warn of it.
    if is_forced or not has_complete_leader(members):
        return None
    return describe_avoidable_orphan(run.sequencer, members)


def _describe_stranded(cluster: _Cluster, sequencer: str) -> str:
    heights = find_stranded(*cluster)
    if not heights:
        return ""
    return (
        f"The Raft logs have {describe_heights(heights)}, which no member's block store has, so the single sequencer "
        f"would sign {'that height' if len(heights) == 1 else 'these heights'} again. If the cluster is electing a "
        f"leader, run the command again. Otherwise see {MANUAL} before you pass -e evnode_rollback_trust={sequencer}."
    )


def _describe_paused_leader(run: Run, cluster: _Cluster, *, is_planned: bool) -> str:
    """A fast chain can touch its limit for a moment before each submission, and still counts as producing."""
    for name, status in cluster.members.items():
        if not is_planned and status["leader"] and (pause := describe_pause(run, status, run.profiles.get(name))):
            loss = "" if name == run.sequencer else f", and the transactions in the queue of {name} would be lost"
            return (
                f"{name} {pause}. The single sequencer would need the DA layer too{loss}. Restore the DA node first, "
                f"see {PENDING_LIMIT_MANUAL}. To roll back anyway, pass -e evnode_rollback_trust={run.sequencer}."
            )
    return ""


def _find_abandoned(cluster: _Cluster) -> list[str]:
    return [name for name, status in cluster.members.items() if status.get("is_head_rejected")]


def _describe_abandoned(cluster: _Cluster) -> str:
    names = _find_abandoned(cluster)
    if not names:
        return ""
    return (
        f"The execution client of {names[0]} has an abandoned block, so its node could not confirm the last block. "
        f"Run {typed_command('restart', evnode_restart=names[0])} first. If that cannot remove the block, rebuild "
        f"{names[0]}, or name it in evnode_rollback_lost. See docs/migrate/evm.md#abandoned-block."
    )


def _describe_crash_loop(run: Run, cluster: _Cluster) -> str:
    """An abandoned block must not prolong an outage, so the handover removes it."""
    crashing = [name for name in _find_crashing(cluster.members) if name not in _find_abandoned(cluster)]
    if not crashing:
        return ""
    return (
        f"The node on {' and '.join(crashing)} keeps crashing, so it could not confirm the last block. Its journal has "
        f"the cause. If its data is damaged, run {rebuild_command(crashing[0], cluster.members[crashing[0]])} "
        f"first. Or pass -e evnode_rollback_trust={run.sequencer} to continue from "
        f"the block store of {run.sequencer}, at the risk of losing blocks that only other members have."
    )


def _describe_risk(cluster: _Cluster, sequencer: str, floor: int) -> str:
    """Return the heights that a rollback from the sequencer's own store may sign again."""
    own = stored_height(cluster.members[sequencer]) if sequencer in cluster.members else None
    stores = [stored_height(status) or 0 for status in cluster.members.values()]
    highest = max(floor, committed_height(*cluster), *stores)
    if own is None:
        risk = f"Its height is unknown. The chain has reached block {highest}, and any block that it lacks is lost"
    elif own < highest and not has_complete_leader(cluster.members):
        risk = f"It lacks {describe_heights(range(own + 1, highest + 1))}"
    else:
        risk = f"It has block {own}. Any later block that it has not stored when it leaves the cluster is lost"
    return (
        f"WARNING: evnode_rollback_trust continues the chain from the block store of {sequencer}. {risk}. The single "
        "sequencer signs the missing heights again, which is a fork for every node that has those blocks."
    )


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
    if progress and not is_repaired and is_frozen(progress, settings):
        # A real run does not stop here, so it is too late for the setting.
        remedy = (
            f"To repair it first, add -e evnode_repair_da=true. See {DA_MANUAL}#frozen-included-height."
            if run.variable("ansible_check_mode")
            else f"To repair it after the rollback, see {DA_MANUAL}#frozen-single-sequencer."
        )
        label, cost = ("WARNING", ", and will not prune later blocks") if prunes_blocks(settings) else ("NOTE", "")
        lines.append(
            f"{label}: {name}: [{DA_INCLUDED_BEHIND.id}] Its {describe_inclusion_lag(progress)}, and frozen. A single "
            f"sequencer does not catch up{cost}. {remedy}"
        )
    return {"lines": lines}


def rollback_error(
    statuses: Mapping[str, Registered | None],
    last_block: LastBlock | None,
    sequencer: str,
    trust: str = "",
    left_out: Sequence[str] = (),
) -> str:
    """Return why a rollback is refused, empty if it is possible. Nothing has been stopped at this point.

    ``left_out``: members of the cluster that are not in the inventory, so their blocks are unknown. Without a quorum
    among them they cannot have produced a block alone. ``trust``: value of ``evnode_rollback_trust``, the host whose
    block store is used whatever the other members hold.
    """
    if trust:
        return (
            ""
            if trust == sequencer
            else (
                f"evnode_rollback_trust is {trust}, but a membership change rolls back to {sequencer}, the host in "
                f"evnode_sequencer. To keep the block store of {trust}, first run "
                f"{typed_command('rollback', evnode_rollback_trust=trust)} on its own."
            )
        )
    advice = (
        f"Bring all members back and run again, or pass -e evnode_rollback_trust={sequencer} to continue from the "
        f"block store of {sequencer}, at the risk of losing blocks that only other members have."
    )
    total = len(statuses) + len(left_out)
    if len(left_out) >= quorum(total):
        return (
            f"{', '.join(left_out)} are lost, or missing from the inventory. They are a quorum of the cluster's "
            f"{total} members, so they may have blocks that no other member has. {advice}"
        )
    silent = {name: reason for name, result in statuses.items() if (reason := reason_of(result))}
    if silent:
        reasons = "; ".join(f"{name} {why}" for name, why in sorted(silent.items()))
        if len(left_out) + len(silent) < quorum(total):
            advice = (
                "Bring all members back and run again. To do without permanently lost ones, which loses no block, add "
                f"{','.join(sorted(silent))} to evnode_rollback_lost."
            )
        return f"A member that could not be queried may have blocks that no other member has: {reasons}. {advice}"
    member_statuses: dict[str, Status | None] = {
        name: (result or {}).get("status") for name, result in statuses.items()
    }
    differing = _describe_forks(member_statuses, last_block or {})
    return (
        f"The members have different blocks at the same height (a fork). {'; '.join(differing)}. {advice}"
        if differing
        else ""
    )


def _describe_forks(statuses: Mapping[str, Status | None], last_block: LastBlock) -> list[str]:
    """Describe each block that was read and differs between members, or from the last block before the handover."""
    differences = []
    member_hashes = {name: _hashes(status) for name, status in statuses.items() if status}
    for height in sorted({height for hashes in member_hashes.values() for height in hashes}):
        hashes_at_height = {name: hashes[height] for name, hashes in member_hashes.items() if height in hashes}
        expected_hash = str(last_block.get("hash") or "") if height == last_block.get("n") else ""
        expected_hash = expected_hash or Counter(hashes_at_height.values()).most_common(1)[0][0]
        source = (
            "the cutover recorded" if height == last_block.get("n") and last_block.get("hash") else "other members have"
        )
        differences += [
            f"{name}: block {height} has hash {block_hash}, but {source} {expected_hash}"
            for name, block_hash in sorted(hashes_at_height.items())
            if block_hash != expected_hash
        ]
    return differences


def _hashes(store: Status) -> dict[int, str]:
    """Return the hashes of the blocks that were read from a block store, by height."""
    hashes = {int(height): str(header["hash"]) for height, header in store["headers"].items() if header["hash"]}
    if store["height"] and store["head_hash"]:
        hashes[store["height"]] = store["head_hash"]
    return hashes


def max_height(statuses: Mapping[str, Status], last_block: LastBlock) -> int:
    """Return the greatest height that a member reports, or that of the last handover if it is greater."""
    heights = [status["height"] for status in statuses.values() if status["height"] is not None]
    return max([*heights, int(last_block.get("n") or 0)])


def check_rollback(run: Run) -> RollbackCheck:
    """Return what the handover of a rollback has to know. Raises HaError if the rollback is refused."""
    cause: Cause = run.values["cause"]
    if cause == "requested":
        refuse_missing_target(run)
    check_start(run)
    chain, last_block = run.chain, recorded_last_block(run, Result.ROLLBACK_STATUS)
    if chain["state"] == "single":
        return NOTHING_TO_DO
    if chain["hosts_without_config"]:
        lost = ", ".join(chain["hosts_without_config"])
        raise HaError(
            f"Cannot roll back: the member configuration is missing on {lost}. Nothing was changed. To restore it, "
            f"run {typed_command('repair')} first, then {rollback_command(run)} again."
        )
    if cause == "failed_cutover":
        return check_automatic(run, last_block)
    # A membership change has shown its plan.
    return {
        **check_requested(run, last_block),
        "steps": list_rollback_steps(run) if cause == "requested" else [],
    }


def list_rollback_steps(run: Run) -> list[str]:
    """Return the target and the expected downtime of ``--tags rollback``, and then its steps."""
    others = ", ".join(name for name in run.names if name != run.sequencer)
    status = run.results.statuses(Result.ROLLBACK_STATUS).get(run.sequencer)
    transfer = (
        f"If all members are in sync, leadership moves to {run.sequencer} first, so that its DA-included height does "
        "not freeze. That adds a downtime of about two block times."
    )
    orphan = describe_orphan(run.sequencer, _read_cluster(run).members)
    return [
        f"{run.sequencer} will continue as the single sequencer. {describe_expected(run, TO_SINGLE)}",
        *([transfer] if status and status["leader"] is False else []),
        f"{others} will leave the cluster after one last block and follow the chain as full nodes.",
        *([f"WARNING: {orphan} See docs/troubleshoot/fork.md#orphaned-block."] if orphan else []),
    ]
