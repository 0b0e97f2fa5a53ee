# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what keeps a rollback from losing no block, and the command of one that would be accepted."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping

from ...module_utils._member.start_check import MANUAL as LOST_STATE_MANUAL
from ...module_utils._node.pending_limit import MANUAL as PENDING_LIMIT_MANUAL
from ...module_utils._types.status import LastBlock, Status
from .._findings.typed_command import typed_command
from .._health.in_sync import ADDRESS_HINT, rebuild_command
from .._health.pending_limit import describe_pause
from .._health.production import QUORUM_LOST
from .._health.stranded_blocks import MANUAL, describe_heights, find_stranded, has_complete_leader, stored_height
from .._health.verification import recorded_last_block
from .._run.members import hosts_from
from .._run.registered import Result
from .._run.results import failure_of
from .._run.run import Run
from .._run.running_nodes import find_leaders, has_recent_block, height_of, list_receiving_new_blocks
from .rollback_state import RollbackState, describe_absent_signer
from .rollback_target import (
    describe_avoidable_orphan,
    describe_unequal_binaries,
    describe_unresolved_fork,
    rollback_command,
)

_FAILOVER_S = 10.0
"""A chain that is electing a leader, or a busy host, does not count as stopped."""


def is_producing(run: Run, cluster: RollbackState) -> bool:
    intervals = [profile["longest_interval_s"] for profile in run.profiles.values() if profile["settings_known"]]
    if list_receiving_new_blocks(cluster.members, run.results.earlier_statuses(Result.ROLLBACK_STATUS)):
        return True
    # The leader's blocks have the time of its own clock.
    witnesses = find_leaders(cluster.members) or cluster.members
    interval_s = max(intervals, default=1.0) + _FAILOVER_S / 2
    return any(has_recent_block(cluster.members[name], interval_s) for name in witnesses)


def describe_absent_members(run: Run, cluster: RollbackState) -> str | None:
    """Return the whole refusal if members that the rollback needs could not be read, or were left out."""
    results = run.results.by_member(Result.ROLLBACK_STATUS)
    failures = {name: failure for name, result in results.items() if (failure := failure_of(result))}
    reasons = {name: failure.reason.rstrip(".") for name, failure in failures.items()}
    if run.sequencer not in cluster.members:
        reasons.setdefault(run.sequencer, run.chain["unread"].get(run.sequencer, "has no node").rstrip("."))
    if not reasons and not cluster.is_quorum_absent:
        return None
    if run.sequencer in reasons:
        problem = f"Cannot roll back, because the target is down: {run.sequencer} {reasons[run.sequencer]}."
    elif reasons:
        listed = "; ".join(f"{name} {why}" for name, why in sorted(reasons.items()))
        problem = f"Cannot roll back. A member that could not be queried may have blocks that no other has: {listed}."
    else:
        problem = "Cannot roll back."
    remedy = f"Bring back {', '.join(reasons)} and run the same command again. {ADDRESS_HINT}"
    has_only_errors = failures and not any(failure.is_unreachable for failure in failures.values())
    if has_only_errors:
        remedy = "Fix this and run the same command again."
    if not cluster.is_quorum_absent:
        return f"{problem} Nothing was changed. {remedy}{suggest_command(run, cluster, reasons)}"
    if run.lost or not reasons:
        remedy = "Bring them back, and run the rollback with all of them."
    may_be_lost = not (has_only_errors or cluster.has_quorum or is_producing(run, cluster))
    runbook = f" If they are permanently lost, see {QUORUM_LOST}" if may_be_lost else ""
    return (
        f"{problem} Only {len(cluster.members)} of the {cluster.size} members can take part. The others are a quorum, "
        f"so they may have blocks that no other member has. Nothing was changed. {remedy}{runbook}"
    )


def suggest_command(run: Run, cluster: RollbackState, lost: Collection[str]) -> str:
    """Return a sentence with a rollback that is accepted without these members, empty if there is none."""
    rest = cluster.without(lost)
    members = [name for name in rest.members if _has_raft_log(run, name)]

    # Any target but the leader may have to continue with a frozen DA-included height.
    def rank(name: str) -> tuple[bool, bool, int]:
        return name == run.sequencer, bool(rest.members[name]["leader"]), stored_height(rest.members[name]) or 0

    for target in [] if rest.is_quorum_absent else sorted(members, key=rank, reverse=True):
        if not find_refusal_reason(run, rest, target):
            without = f" without {', '.join(lost)}" if lost else ""
            command = rollback_command(run, target=target, lost=list(lost))
            return f" To roll back to {target}{without}, which loses no block, run {command}"
    return ""


def _has_raft_log(run: Run, name: str) -> bool:
    host = hosts_from({name: run.profiles.get(name)})[name]
    return host.is_member and name not in run.chain["waiting"]


def find_refusal_reason(run: Run, cluster: RollbackState, target: str) -> str | None:
    """Return why a rollback of these members to this target is refused, unless it is forced."""
    is_planned = is_producing(run, cluster)
    return (
        describe_absent_signer(run, cluster)
        or describe_unresolved_fork(run)
        or describe_fork(cluster.members, recorded_last_block(run, Result.ROLLBACK_STATUS))
        or (_describe_abandoned(cluster) if is_planned else None)
        or _describe_stranded(cluster)
        or _describe_foreign_blocks(run, cluster)
        or _describe_lost_state(cluster)
        or _describe_crash_loop(cluster)
        or (None if is_planned else _describe_paused_leader(run, cluster, target))
        or describe_unfit_target(run, cluster, target)
        or _describe_needed_laggard(cluster, target)
        # An orphaned block must not prolong an outage. The steps warn of it.
        or (describe_avoidable_orphan(run, target, cluster.members) if has_complete_leader(cluster.members) else None)
    )


def describe_unfit_target(run: Run, cluster: RollbackState, target: str) -> str | None:
    """Return what even a forced rollback cannot overcome."""
    if target in cluster.members and cluster.members[target].get("is_rebuilding"):
        return f"{target} is being rebuilt. Finish that, or choose another target with evnode_rollback_to."
    return describe_unequal_binaries(run, cluster.members)


def _describe_needed_laggard(cluster: RollbackState, target: str) -> str | None:
    """It cannot catch up as a full node, and the handover would abort before it has fetched the blocks."""
    lag = cluster.count_missing_blocks(target) if target in cluster.members else 0
    if not lag or not cluster.is_needed(target):
        return None
    return (
        f"{target} is {lag} blocks behind. It cannot leave the cluster to fetch them, because the quorum needs it. "
        "Wait until it has caught up, and run the same command again."
    )


def _describe_stranded(cluster: RollbackState) -> str | None:
    heights = find_stranded(cluster.members, cluster.size)
    if not heights:
        return None
    return (
        f"The Raft logs have {describe_heights(heights)}, which no member's block store has, so the single sequencer "
        f"would sign {'that height' if len(heights) == 1 else 'these heights'} again. If the cluster is electing a "
        f"leader, run the command again. Otherwise see {MANUAL}."
    )


def _describe_foreign_blocks(run: Run, cluster: RollbackState) -> str | None:
    """Every block of the cluster is in the Raft log of a participant. Without a leader, these logs do not grow."""
    participants = [status for name, status in cluster.members.items() if _has_raft_log(run, name)]
    logs = [status["logged_height"] for status in participants]
    if not logs or not all(logs) or cluster.has_quorum or len(cluster.members) == cluster.size:
        return None
    known = max(filter(None, [*logs, *map(stored_height, participants)]), default=0)
    for name, status in cluster.members.items():
        if height_of(status) > known:
            return (
                f"{name} has block {height_of(status)}, but the cluster's blocks end at {known}. So an absent host has "
                "produced blocks as a single sequencer. Bring it back. See "
                "docs/migrate/rollback.md#single-sequencer-lost."
            )
    return None


def _describe_paused_leader(run: Run, cluster: RollbackState, target: str) -> str | None:
    """A fast chain can touch its limit for a moment before each submission, and still counts as producing."""
    for name, status in cluster.members.items():
        if status["leader"] and (pause := describe_pause(run, status, run.profiles.get(name))):
            loss = "" if name == target else f", and the transactions in the queue of {name} would be lost"
            return (
                f"{name} {pause}. The single sequencer would need the DA layer too{loss}. Restore the DA node first, "
                f"see {PENDING_LIMIT_MANUAL}. To roll back anyway, pass -e evnode_rollback_trust={target}."
            )
    return None


def _find_abandoned(cluster: RollbackState) -> list[str]:
    return [name for name, status in cluster.members.items() if status.get("is_head_rejected")]


def _describe_abandoned(cluster: RollbackState) -> str | None:
    names = _find_abandoned(cluster)
    if not names:
        return None
    return (
        f"The execution client of {names[0]} has an abandoned block, so its node could not confirm the last block. "
        f"Run {typed_command('restart', evnode_restart=names[0])} first. If that cannot remove the block, rebuild "
        f"{names[0]}, or name it in evnode_rollback_lost. See docs/migrate/evm.md#abandoned-block."
    )


def find_crashing(members: Mapping[str, Status]) -> list[str]:
    return [name for name, status in members.items() if status["crashes"] or "start" in status["reasons"]]


def list_unable_to_confirm(cluster: RollbackState) -> list[str]:
    """The handover removes an abandoned block, and a full node needs no Raft address."""
    excused = {*_find_abandoned(cluster), *cluster.moved}
    return [name for name in find_crashing(cluster.members) if name not in excused]


def _describe_lost_state(cluster: RollbackState) -> str | None:
    """Such a member does not count towards the quorum that has every committed block."""
    for name, status in cluster.members.items():
        if refusal := status.get("start_refusal"):
            return (
                f"{name} has {refusal['found']}, so it could not confirm the last block. Restore it first, or name it "
                f"in evnode_rollback_lost. See {LOST_STATE_MANUAL}."
            )
    return None


def _describe_crash_loop(cluster: RollbackState) -> str | None:
    crashing = list_unable_to_confirm(cluster)
    if not crashing:
        return None
    return (
        f"The node on {' and '.join(crashing)} keeps crashing, so it could not confirm the last block. Its journal has "
        f"the cause. If its data is damaged, run {rebuild_command(crashing[0], cluster.members[crashing[0]])} first. "
        "See docs/troubleshoot/outage.md#crash-loop."
    )


def describe_fork(statuses: Mapping[str, Status], last_block: LastBlock) -> str | None:
    differences = _list_differences(statuses, last_block)
    if not differences:
        return None
    return (
        f"The members have different blocks at the same height (a fork). {'; '.join(differences)}. See "
        "docs/troubleshoot/fork.md#fork."
    )


def _list_differences(statuses: Mapping[str, Status], last_block: LastBlock) -> list[str]:
    """Describe each block that was read and differs between members, or from the last block before the handover."""
    differences = []
    member_hashes = {name: _hashes(status) for name, status in statuses.items()}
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
