# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a member's data may be moved aside and synced again from the other members."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator

from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from .._findings.finding import BLOCK
from .._findings.typed_command import typed_command
from .._plan.copy_stop import plan_member_stop
from .._run.client_unit import find_client_unit
from .._run.member_states import MemberState, classify_members
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import height_of
from .._run.vault import Verbatim
from .gates import find_leader, require_quorum_without_joiners
from .rebuild_fork import check_histories
from .stop_gate import require_reliable_quorum, require_safe_copy

# Checks that fail if members have different histories, or if more than one node may be signing.
_FORK_CHECKS = frozenset({"hash-differs", "raft-off", "seam", "second-node"})


class RebuildPlan(t.TypedDict):
    """``height`` and ``hash``: a block of the leader that the rebuilt member has to reach."""

    height: int
    hash: Verbatim[str]
    steps: t.Sequence[str]
    stop: Verbatim[t.Mapping[str, object]]


def rebuild(run: Run) -> RebuildPlan:
    """Return the block that the member has to reach. Raises HaError if the cluster still needs its data.

    A rebuilt member has forgotten its Raft log and its votes, like a new host, so the rules of a replacement apply.
    """
    (member,), quorum = run.chain["joining"], run.chain["cluster"]["quorum"]
    _refuse_during_fork(run, member)

    def refusal(needed: int, in_sync: int, lag: str) -> str:
        return (
            f"Cannot rebuild {member}: {needed} other members must have the complete Raft log, and the number that do "
            f"is {in_sync}. Not in sync: {lag}. {member} may hold the only copy of some blocks. Nothing was changed. "
            "Fix these members, and run again."
        )

    in_sync = require_quorum_without_joiners(run, refusal)
    leader = find_leader(run)
    if leader == member:
        raise HaError(
            f"Cannot rebuild {member}, because it is the leader. Nothing was changed. Transfer leadership first, with "
            f"{typed_command('lead', evnode_leader=in_sync[0])}"
        )
    _check_member(run, member, in_sync)
    _check_copy(run, member, in_sync)
    status = run.results.statuses(Result.VERIFICATION_CURRENT)[leader]
    steps = list(_steps(run, member, is_quorum_kept=len(in_sync) > quorum))
    stop = plan_member_stop(run, run.chain["seed_from"], in_sync)
    require_reliable_quorum(run, member, in_sync)
    if run.chain["seed"] == "copy":
        require_safe_copy(run, run.chain["seed_from"], in_sync, causes_downtime=stop.causes_downtime)
    return {"height": height_of(status), "hash": status["head_hash"] or "", "steps": steps, "stop": stop._asdict()}


def _refuse_during_fork(run: Run, member: str) -> None:
    # The continuity check also fails for a damaged block. Readable ones are still compared by hash-differs.
    expected = [
        ("seam", name)
        for name, status in run.results.statuses(Result.VERIFICATION_STATUS).items()
        if any(part.startswith("headers.") for part in status["reasons"])
    ]
    if check_histories(run, member):
        expected += [("hash-differs", name) for name in run.names]
    if member in run.profiles and run.profiles[member]["mode"] == Mode.FOLLOWER:
        expected.append(("raft-off", member))  # an interrupted rebuild has left it running as a full node
    errors = [
        f"{check['member']} [{check['id']}] {check['message']}"
        for check in run.result(Result.REBUILD_VERIFIED)["verdicts"]
        if check["severity"] == BLOCK and check["id"] in _FORK_CHECKS and (check["id"], check["member"]) not in expected
    ]
    if errors:
        raise HaError(
            f"Cannot rebuild {member} during an unresolved fork or split brain, because its blocks may be the "
            f"canonical ones: {errors[0].rstrip('.')}. Nothing was changed. See docs/troubleshoot/fork.md#fork"
        )


def _check_member(run: Run, member: str, in_sync: list[str]) -> None:
    stopped = [member, run.chain["seed_from"]] if run.chain["seed"] == "copy" else [member]
    for name, condition in classify_members(run, stopped).items():
        if condition.state is MemberState.UNWRITABLE:
            raise HaError(
                f"Cannot rebuild {member}: {name} {condition}. Repair that, and run again. Nothing was changed."
            )
    checksums = {name: str(profile["binary_sha256"])[:12] for name, profile in run.profiles.items()}
    if checksums.get(member) not in map(checksums.get, in_sync):
        source, path = in_sync[0], run.profiles[member]["binary"]
        raise HaError(
            f"Cannot rebuild {member}: no member in sync has its node binary (SHA-256: {checksums[member]}, but "
            f"{source} has {checksums[source]}), so it could lead by other rules. Copy {path} from "
            f"{source} to {member}, and run again. Nothing was changed."
        )


def _check_copy(run: Run, member: str, in_sync: list[str]) -> None:
    chain = run.chain
    copies, source = chain["seed"] == "copy", chain["seed_from"]
    if run.sequencer_profile["execution"]:
        _require_client_copy(run, member)
    statuses = run.results.statuses(Result.VERIFICATION_STATUS)
    is_pruned = all(name in statuses and statuses[name].get("pruned_height") for name in in_sync)
    # An operator whose DA node has the whole chain can still ask for a sync.
    wants_sync = run.settings.is_chosen("evnode_seed") and run.settings.get("evnode_seed") == "follow"
    if is_pruned and not copies and not wants_sync:
        raise HaError(
            f"Cannot sync {member} from the other members, because they have pruned their old blocks. Nothing was "
            f"changed. Copy the block store of {source} instead. That member stops for a checkpoint, which interrupts "
            "block production in a cluster of three. Run "
            f"{typed_command('rebuild', evnode_rebuild=member, evnode_seed='copy')}"
        )
    if copies and source not in in_sync:
        raise HaError(
            f"Cannot copy the block store from {source}: the source must be another member that is in sync. "
            "Name such a member in evnode_seed_from. Nothing was changed."
        )


def _require_client_copy(run: Run, member: str) -> None:
    if problem := run.chain["client_copy_problem"]:
        remedy = (
            f"That data cannot be copied: {problem}. Correct that, or set evnode_execution_service to the client's "
            "unit, and run again with -e evnode_seed=copy"
        )
    elif run.chain["seed"] != "copy":
        remedy = "Run again with -e evnode_seed=copy"
    else:
        return
    raise HaError(
        f"Cannot rebuild {member} without replacing the data of its execution client, which a node without blocks "
        f"would roll back to genesis. {remedy}. Nothing was changed."
    )


def _steps(run: Run, member: str, *, is_quorum_kept: bool) -> Iterator[str]:
    chain = run.chain
    yield f"Stop the node on {member}, and move its block store and Raft directory aside."
    if chain["seed"] == "copy":
        source = chain["seed_from"]
        is_spare = is_quorum_kept and not run.results.statuses(Result.VERIFICATION_CURRENT)[source]["leader"]
        downtime = "without downtime" if is_spare else "which interrupts block production"
        yield f"Copy the chain data from {source}. That member stops for a checkpoint, {downtime}."
        if run.sequencer_profile["execution"]:
            yield f"The copy overwrites the data of the execution client {find_client_unit(run, member)} on {member}."
    yield f"Sync {member} as a full node, then start it as a cluster member."
