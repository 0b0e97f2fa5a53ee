# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the member whose data is backed up: a follower, or during a halt the one with the highest block."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping

from ...module_utils._system.errors import HaError
from ...module_utils._types.backup import HaltedBlock
from ...module_utils._types.copy_stop import default_limit_s
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import CLIENT_BINARY, NODE_BINARY
from .._findings.typed_command import typed_command
from .._plan.copy_stop import plan_member_stop
from .._run.client_unit import explain_unknown_unit, find_client_unit
from .._run.halt import confirmed_command, read_halts
from .._run.member_states import Condition, MemberState, classify_members
from .._run.registered import Result
from .._run.run import Run
from .._run.vault import Verbatim
from .gates import find_leader, split_by_sync
from .halt_state import read_halt_state
from .outage import choose_members_to_start, read_reports
from .stop_gate import find_obstacles, find_quorum_risk, require_safe_copy


class BackupChoice(t.TypedDict):
    """``drained``: the leader, if it loses its quorum while the ``member`` is stopped."""

    member: str
    stop: t.Mapping[str, object]
    drained: str | None


class HaltedChoice(t.TypedDict):
    member: str
    block: HaltedBlock


def backup_member(run: Run) -> Verbatim[BackupChoice]:
    """Return the ``member`` to back up: a follower that the quorum can spare, unless the operator accepts downtime.

    The value ``member`` repeats the check for the follower that this run has already chosen.
    """
    _require_cluster(run)
    in_sync, lagging = split_by_sync(run)
    if halted := [name for name in read_halts(run) if name in in_sync]:
        raise HaError(
            f"A halt of the chain is unfinished on {', '.join(halted)}. No node was stopped. Finish it first, with "
            f"{confirmed_command('halt', run.profiles)}"
        )
    members = classify_members(run, run.names, lagging)
    _require_quorum(run, {name: members[name] for name in run.names if name not in in_sync})
    leader = find_leader(run)
    suitable = _list_suitable(run, {name: _why_unsuitable(run, name, leader, members[name]) for name in members})
    safe = [
        name for name in suitable if name not in find_obstacles(run, name) and not find_quorum_risk(run, name, in_sync)
    ]
    member = (safe or suitable)[-1]
    stop = plan_member_stop(run, member, in_sync)
    require_safe_copy(run, member, in_sync, causes_downtime=stop.causes_downtime)
    return {"member": member, "stop": stop._asdict(), "drained": leader if stop.causes_downtime else None}


def check_backup_restart(run: Run) -> None:
    """Raise HaError unless all members in sync may start again. A leader exits when it loses its quorum."""
    (reports, members), (in_sync, _lagging) = read_reports(run), split_by_sync(run)
    after_stop = [report._replace(runs=False) if report.name in in_sync else report for report in reports]
    decision, conditions = choose_members_to_start(after_stop, members), classify_members(run, in_sync)
    problems = [f"{name} {found}" for name, found in conditions.items() if found.state is MemberState.UNWRITABLE]
    if not set(in_sync) <= set(decision.start):
        problems.append(decision.reason)
    if problems:
        raise HaError(
            f"The cluster could not safely start again after the backup: {'; '.join(problems)}. No node was stopped. "
            "See docs/troubleshoot/outage.md#member-down"
        )


def backup_halted_member(run: Run) -> Verbatim[HaltedChoice]:
    """Return the stopped ``member`` with the highest stored ``block``."""
    _require_cluster(run)
    cluster = read_halt_state(run, Result.BACKUP_INSPECTED)
    reasons = {name: _why_unsuitable_in_halt(run, name, condition) for name, condition in cluster.members.items()}
    known, estimated, last = cluster.list_stored_heights(), cluster.estimate_heights(), cluster.find_last_block()

    def rank(name: str) -> tuple[object, ...]:
        # A Raft log is often one block ahead of its store.
        height = known.get(name, estimated.get(name, 0) - 1)
        return height, name in known, cluster.members[name].state is not MemberState.UNWRITABLE, name in cluster.halts

    member = sorted(_list_suitable(run, reasons), key=rank)[-1]
    store = cluster.stores[member]
    block = HaltedBlock(
        height=store["height"] or 0,
        hash=store["hash"],
        next_proposer=store["next_proposer"],
        halt_height=last,
        binary_sha256=store["software"].get(NODE_BINARY),
    )
    return {"member": member, "block": block}


def _require_cluster(run: Run) -> None:
    chain = run.chain
    # A member that is being rebuilt makes the cluster look like one whose migration is unfinished.
    is_finalized = any(profile["mode"] == Mode.RAFT and profile["final"] for profile in run.profiles.values())
    if not (chain["state"] == "cluster" or (chain["state"] == "committed" and is_finalized)):
        raise HaError(
            f"A backup needs a complete cluster of the members in the inventory. Run {typed_command('repair')} first. "
            "No node was stopped."
        )
    if all(_why_client_is_unknown(run, name) for name in run.names):
        raise HaError(
            "The backup of an EVM chain includes the execution client's data, but its unit was not found on any "
            f"member ({run.sequencer}: {explain_unknown_unit(run, run.sequencer)}). Set evnode_execution_service to "
            "that unit. No node was stopped."
        )


def _why_client_is_unknown(run: Run, name: str) -> str | None:
    if not run.sequencer_profile["execution"] or find_client_unit(run, name):
        return None
    return f"has an execution client whose unit was not found ({explain_unknown_unit(run, name)})"


def _require_quorum(run: Run, unavailable: Mapping[str, Condition]) -> None:
    in_sync, quorum = len(run.names) - len(unavailable), run.chain["cluster"]["quorum"]
    problems = "; ".join(f"{name} {condition}" for name, condition in unavailable.items())
    found = f"{in_sync} of {len(run.names)} members are in sync. {problems}. No node was stopped."
    if in_sync < quorum:
        raise HaError(
            f"A backup needs a quorum, or a halted chain: {found} For the remedy, run {typed_command('status')}"
        )
    if in_sync == quorum and not run.settings.get("evnode_copy_accept_downtime"):
        limit = default_limit_s(has_client=bool(run.sequencer_profile["execution"]))
        raise HaError(
            f"Stopping a follower for the backup would cost the quorum: {found} Fix these members, and run again. Or "
            f"accept that block production stops for up to {limit} s, plus the restart of the cluster: add "
            f"-e evnode_copy_accept_downtime={limit}"
        )


def _list_suitable(run: Run, reasons: Mapping[str, str | None]) -> list[str]:
    """``reasons``: why each member cannot be backed up, None if it can. Raises HaError if none can."""
    if wanted := str(run.values.get("member") or run.settings.get("evnode_backup_from") or ""):
        reasons = {wanted: reasons.get(wanted, "is not a member")}
    if all(reasons.values()):
        listed = "; ".join(f"{name} {reason}" for name, reason in reasons.items())
        raise HaError(
            f"Cannot take the backup: {listed}. Fix this, or set evnode_backup_from to another member. No node was "
            "stopped."
        )
    return [name for name, reason in reasons.items() if not reason]


def _why_unsuitable(run: Run, name: str, leader: str, condition: Condition) -> str | None:
    if name == leader:
        return "is the leader"
    if condition.state is not MemberState.IN_SYNC:
        return str(condition)
    # The start after the checkpoint would apply it, outside of a rolling restart.
    if run.profiles[name]["restart"]:
        return f"has a pending restart (run {typed_command('restart')} first)"
    return _why_client_is_unknown(run, name)


def _why_unsuitable_in_halt(run: Run, name: str, condition: Condition) -> str | None:
    inspected = run.results.get(Result.BACKUP_INSPECTED, name) or {}
    if "store" not in inspected:
        return str(condition)
    if run.profiles[name]["mode"] == Mode.LOST:
        return "has lost its configuration"
    if inspected["is_running"]:
        return "missed the halt, and its node is running"
    if inspected["checksums"].get(CLIENT_BINARY, "") is None:
        return "has a new execution client binary, which the restart after the copy would apply"
    return _why_client_is_unknown(run, name)
