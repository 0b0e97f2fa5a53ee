# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decisions about a running cluster: whether a member may join, restart or fail."""

from __future__ import annotations

import typing as t
from collections.abc import Callable, Mapping

from ...module_utils._system.errors import HaError
from ...module_utils._types.start import Subject
from .._findings.typed_command import typed_command
from .._health.in_sync import NOT_RESPONDING, REPLACE_HINT, tip_of, why_not_in_sync
from .._health.next_start import OF_HOST, OF_NODE
from .._run.maintenance import in_maintenance
from .._run.registered import Result
from .._run.results import UnreadableHost
from .._run.run import Run
from .._run.running_nodes import block_time_of, find_leaders, find_raft_nodes
from .._run.vault import Verbatim
from .stop_gate import find_obstacles, require_reliable_quorum, require_restartable, require_safe_copy
from .successor import choose_successor, read_rule, refuse_futile_transfer, require_quorum


class SyncCheck(t.TypedDict, total=False):
    """``in_sync``: the members that have the cluster's latest Raft log entries and blocks."""

    in_sync: t.Sequence[str]
    leader: str
    successor: str


def check_replacement(run: Run) -> Verbatim[SyncCheck]:
    """Return ``in_sync``, the members that are in sync. Raises HaError if a replacement may not join yet."""
    joining = ", ".join(run.chain["joining"])

    def refusal(quorum: int, in_sync: int, lag: str) -> str:
        return (
            f"{joining} was not started: {quorum} other members must have the complete Raft log first, and the number "
            f"that do is {in_sync}. Not in sync: {lag}. An empty member could form a quorum with lagging ones and "
            "double-sign blocks. Wait until they have caught up, or fix them, and run again."
        )

    return {"in_sync": require_quorum_without_joiners(run, refusal)}


def require_quorum_without_joiners(run: Run, refusal: Callable[[int, int, str], str]) -> list[str]:
    """Return the members in sync, not counting joiners. Raises HaError unless they are a quorum.

    A member with an empty Raft log votes for any candidate. Together with lagging members it could form a quorum that
    lacks the latest blocks, and sign those heights again. So a quorum of the other members must have every log entry.
    ``refusal`` builds the message from the quorum, the number of members in sync, and what the others lack.
    """
    quorum = run.chain["cluster"]["quorum"]
    in_sync, lagging = split_by_sync(run)
    if len(in_sync) < quorum:
        raise HaError(refusal(quorum, len(in_sync), describe_lag(lagging)))
    return in_sync


def require_spare_member(run: Run) -> Verbatim[SyncCheck]:
    """Return ``in_sync`` and the ``leader``. Raises HaError if losing one member would cost the quorum.

    Exactly one member must report that it is the leader. Leadership moves within milliseconds and members are not read
    at the same moment, so several may report it. Stopping all of these could cost the quorum.
    """
    in_sync, lagging = split_by_sync(run)
    if len(in_sync) <= run.chain["cluster"]["quorum"]:
        raise HaError(
            f"Stopping the leader would leave no quorum of members in sync (in sync now: {len(in_sync)} of "
            f"{len(run.names)}). Not in sync: {describe_lag(lagging)}. Nothing was changed. Fix these members, "
            "and run again."
        )
    leader = find_leader(run)
    choose_successor(run, leader, in_sync)
    require_restartable(run, [leader])
    return {"in_sync": in_sync, "leader": leader}


def check_leadership_transfer(run: Run) -> Verbatim[SyncCheck]:
    """Return the ``leader`` and its ``successor``. Raises HaError if leadership must not be transferred.

    The old leader's node exits, so a quorum of the other members must be in sync.
    """
    successor, quorum = run.values.get("successor") or run.settings.successor, run.chain["cluster"]["quorum"]
    (in_sync, lagging), leader = split_by_sync(run), find_leader(run)
    peers_in_sync = [name for name in in_sync if name != leader]
    if successor != leader and (successor in lagging or len(peers_in_sync) < quorum):
        raise HaError(
            f"Cannot transfer leadership: {successor} must be in sync, and so must a quorum that does not include "
            f"{leader}. Not in sync: {describe_lag(lagging)}. {leader} still leads. Fix these members, and run again. "
            f"{REPLACE_HINT}"
        )
    if successor != leader:
        rule = read_rule(run, leader, [*peers_in_sync, leader], Result.VERIFICATION_REFERENCE)
        require_quorum(rule, successor)
        refuse_futile_transfer(run, leader, successor)
        require_reliable_quorum(run, leader, in_sync)
        if obstacle := find_obstacles(run, leader).get(successor):
            raise HaError(f"Cannot transfer leadership: {obstacle}. {leader} still leads. Choose another member.")
        require_restartable(run, [leader], _list_unchanged_subjects(run))
        # A rolling restart names its own successor, and has to be able to finish.
        if not run.values.get("successor") and (problem := rule.find_client_problem(successor)):
            raise HaError(
                f"Cannot transfer leadership: {problem}. {leader} still leads. Choose another member, or fix what "
                f"{typed_command('status')} reports. To move leadership to the best member in any case, run "
                f"{typed_command('restart', evnode_restart=leader)}"
            )
    return {"leader": leader, "successor": successor}


def find_leader(run: Run) -> str:
    leaders = find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT))
    if not leaders and (down := run.chain["down"]):
        raise HaError(
            f"No reachable member is the leader. Either an election is in progress, or the leader is among the members "
            f"that could not be queried ({', '.join(down)}). Nothing was changed. Check with {typed_command('status')} "
            "and run again."
        )
    if len(leaders) != 1:
        raise HaError(
            f"The cluster does not have exactly one leader (leaders: {', '.join(leaders) or 'none'}). An election may "
            "be in progress. Nothing was changed. Run again."
        )
    return leaders[0]


def require_peers_in_sync(run: Run) -> Verbatim[SyncCheck]:
    """Return the other members that are in sync. Raises HaError if ``member`` must not be restarted now.

    All other members have to be in sync, except those that were ``down`` before the first restart. A member that has
    failed since then stops the run, because the run itself may be the cause.
    """
    member, down = str(run.values["member"]), run.values.get("down") or []
    in_sync, lagging = split_by_sync(run)
    in_sync = [name for name in in_sync if name != member]
    lagging.pop(member, None)
    if member not in find_raft_nodes(run.results.statuses(Result.VERIFICATION_CURRENT)):
        if run.chain["down"]:
            raise HaError(
                f"{member} has stopped during this run, and was not started while another host is unreachable. To "
                f"start it, run {typed_command('repair')}"
            )
        # A member without a role does not count for the quorum, and its restart may restore it.
        return {"in_sync": in_sync}
    if failed := {name: lag for name, lag in lagging.items() if name not in down}:
        raise HaError(
            f"{member} was not restarted, because all other members must be in sync first. Not in sync: "
            f"{describe_lag(failed)}. Fix these members, and run again."
        )
    if len(in_sync) < run.chain["cluster"]["quorum"]:
        raise HaError(
            f"{member} was not restarted, because the other members would have no quorum. Not in sync: "
            f"{describe_lag(lagging)}. {REPLACE_HINT}"
        )
    successor = choose_successor(run, member, [*in_sync, member])
    require_restartable(run, [member], _list_unchanged_subjects(run))
    return {"in_sync": in_sync, "successor": successor}


def _list_unchanged_subjects(run: Run) -> tuple[Subject, ...]:
    """Return what a member needs for its next start, except for what this run replaces before that start."""
    replaced = {"binary": "evnode_program", "jwt": "evnode_new_jwt_secret_file"}
    needed = OF_HOST if run.settings.get("evnode_reboot") else OF_NODE
    return tuple(each for each in needed if each not in replaced or not run.settings.get(replaced[each]))


def check_copy_stop(run: Run) -> None:
    """Raise HaError if the member from which new members copy must not be stopped for its checkpoint."""
    in_sync, _lagging = split_by_sync(run)
    require_safe_copy(run, run.chain["seed_from"], in_sync, causes_downtime=bool(run.values["causes_downtime"]))


def split_by_sync(run: Run) -> tuple[list[str], dict[str, str]]:
    """Return the members that are in sync, and what each of the others lacks.

    Members are not read at the same moment, but the second reading starts after the first has finished on all of them.
    Joiners count only with the value ``has_joined``, which a task after this run's cutover sets.
    """
    tip = tip_of(
        run.results.statuses(Result.VERIFICATION_REFERENCE).values(), block_time_of(run.find_sequencer_profile())
    )
    in_sync, lagging = [], {}
    for name, status in run.results.status_results(Result.VERIFICATION_CURRENT).items():
        if name in run.chain["joining"] and not run.values.get("has_joined"):
            continue
        if isinstance(status, UnreadableHost):
            lagging[name] = NOT_RESPONDING
        elif finding := why_not_in_sync(name, status, tip):
            lagging[name] = finding.found
        else:
            in_sync.append(name)
    return in_sync, lagging


def describe_lag(lagging: Mapping[str, str]) -> str:
    return ", ".join(f"{name} ({lag})" for name, lag in lagging.items())


def check_maintenance_stop(run: Run) -> Verbatim[SyncCheck]:
    """Return the ``successor`` if the member leads. Raises HaError if its stop would cost the quorum."""
    member, quorum = run.settings.get("evnode_maintenance"), run.chain["cluster"]["quorum"]
    if member in run.chain["unread"]:
        raise HaError(f"{member} {run.chain['unread'][member]}. Make it reachable first. Nothing was changed.")
    if member in in_maintenance(run):
        return {}
    in_sync, lagging = split_by_sync(run)
    others = [name for name in in_sync if name != member]
    if len(others) < quorum:
        lagging.pop(member, None)
        raise HaError(
            f"Stopping {member} would leave no quorum: {quorum} other members must be in sync. Not in sync: "
            f"{describe_lag(lagging)}. Nothing was changed. Fix these members, and run again."
        )
    return {"successor": choose_successor(run, member, in_sync)}
