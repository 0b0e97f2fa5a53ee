# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decisions about a running cluster: whether a member may join, restart or fail."""

from __future__ import annotations

import typing as t
from itertools import pairwise

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

from .._model.hosts import UnreadableHost
from .._model.running_nodes import MAX_LAG, block_times, find_leaders, find_raft_nodes
from .._node_config.timings import HEARTBEAT, duration_ms, timings
from .availability import REPLACE_HINT

if t.TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from .._model.results import DrillResult, Fault, SyncCheck
    from .._model.status import Status
    from .._settings.inventory import Inventory


class RunningError(HaError):
    """The operation was refused, or its result is unknown; the message says why."""


def check_replacement(inventory: Inventory) -> SyncCheck:
    """Return ``in_sync``, the members that are in sync. Raises RunningError if a replacement may not join yet."""
    joining = ", ".join(inventory.chain["joining"])

    def refusal(quorum: int, in_sync: int, lag: str) -> str:
        return (
            f"{joining} was not started: {quorum} other members must have the complete Raft log first, and the number "
            f"that do is {in_sync}. Not in sync: {lag}. An empty member could form a quorum with lagging ones and "
            "double-sign blocks. Wait until they have caught up, or fix them, and run again."
        )

    return {"in_sync": require_quorum_without_joiners(inventory, refusal)}


def require_quorum_without_joiners(inventory: Inventory, refusal: Callable[[int, int, str], str]) -> list[str]:
    """Return the members in sync, not counting joiners. Raises RunningError unless they are a quorum.

    A member with an empty Raft log votes for any candidate. Together with lagging members it could form a quorum that
    lacks the latest blocks, and sign those heights again. So a quorum of the other members must have every log entry.
    ``refusal`` builds the message from the quorum, the number of members in sync, and what the others lack.
    """
    quorum = inventory.chain["cluster"]["quorum"]
    in_sync, lagging = split_by_sync(inventory)
    if len(in_sync) < quorum:
        raise RunningError(refusal(quorum, len(in_sync), describe_lag(lagging)))
    return in_sync


def require_spare_member(inventory: Inventory) -> SyncCheck:
    """Return ``in_sync`` and the ``leader``. Raises RunningError if losing one member would cost the quorum.

    Exactly one member must report that it is the leader. Leadership moves within milliseconds and members are not read
    at the same moment, so several may report it. Stopping all of these could cost the quorum.
    """
    in_sync, lagging = split_by_sync(inventory)
    if len(in_sync) <= inventory.chain["cluster"]["quorum"]:
        raise RunningError(
            f"Stopping the leader would leave no quorum of members in sync (in sync now: {len(in_sync)} of "
            f"{len(inventory.names)}). Not in sync: {describe_lag(lagging)}. Nothing was changed. Fix these members, "
            "and run again."
        )
    return {"in_sync": in_sync, "leader": find_leader(inventory)}


def check_leadership_transfer(inventory: Inventory) -> SyncCheck:
    """Return the ``leader`` and its ``successor``. Raises RunningError if leadership must not be transferred.

    The old leader's node exits, so a quorum of the other members must be in sync.
    """
    successor, quorum = inventory.successor, inventory.chain["cluster"]["quorum"]
    (in_sync, lagging), leader = split_by_sync(inventory), find_leader(inventory)
    peers_in_sync = [name for name in in_sync if name != leader]
    if successor != leader and (successor in lagging or len(peers_in_sync) < quorum):
        raise RunningError(
            f"Cannot transfer leadership: {successor} must be in sync, and so must a quorum that does not include "
            f"{leader}. Not in sync: {describe_lag(lagging)}. {leader} still leads. Fix these members, and run again. "
            f"{REPLACE_HINT}"
        )
    return {"leader": leader, "successor": successor}


def find_leader(inventory: Inventory) -> str:
    leaders = find_leaders(inventory.statuses("level"))
    if not leaders and (down := inventory.chain["down"]):
        raise RunningError(
            f"No reachable member is the leader. Either an election is in progress, or the leader is among the members "
            f"that could not be queried ({', '.join(down)}). Nothing was changed. Check with --tags status, and run "
            "again."
        )
    if len(leaders) != 1:
        raise RunningError(
            f"The cluster does not have exactly one leader (leaders: {', '.join(leaders) or 'none'}). An election may "
            "be in progress. Nothing was changed. Run again."
        )
    return leaders[0]


def require_peers_in_sync(inventory: Inventory) -> SyncCheck:
    """Return the other members that are in sync. Raises RunningError if ``member`` must not be restarted now.

    All other members have to be in sync, except those that were ``down`` before the first restart. A member that has
    failed since then stops the run, because the run itself may be the cause.
    """
    member, down = str(inventory.values["member"]), inventory.values.get("down") or []
    in_sync, lagging = split_by_sync(inventory)
    in_sync = [name for name in in_sync if name != member]
    lagging.pop(member, None)
    if member not in find_raft_nodes(inventory.statuses("level")):
        if inventory.chain["down"]:
            raise RunningError(
                f"{member} has stopped during this run, and was not started while another host is unreachable. To "
                f"start it, run {inventory.values['commands']['migrate']}"
            )
        # A member without a role does not count for the quorum, and its restart may restore it.
        return {"in_sync": in_sync}
    if failed := {name: lag for name, lag in lagging.items() if name not in down}:
        raise RunningError(
            f"{member} was not restarted, because all other members must be in sync first. Not in sync: "
            f"{describe_lag(failed)}. Fix these members, and run again."
        )
    if len(in_sync) < inventory.chain["cluster"]["quorum"]:
        raise RunningError(
            f"{member} was not restarted, because the other members would have no quorum. Not in sync: "
            f"{describe_lag(lagging)}. {REPLACE_HINT}"
        )
    return {"in_sync": in_sync}


def split_by_sync(inventory: Inventory) -> tuple[list[str], dict[str, str]]:
    """Return the members that are in sync, and what each of the others lacks.

    A member is in sync if it has every Raft log entry that any member had at the first reading, and nearly every block,
    in both its node and its execution client. ev-node elects a leader by its Raft log only, but a leader whose client
    lags produces no blocks. Members are not read at the same moment, but the second reading starts after the first has
    finished on all of them.
    """
    earlier = inventory.statuses("reference").values()
    raft_index = max((status["raft_index"] or 0 for status in earlier), default=0)
    height = max((status["height"] or 0 for status in earlier), default=0)
    lags = {
        name: _describe_missing(status, raft_index, height)
        for name, status in inventory.status_results("level").items()
        if name not in inventory.chain["joining"]
    }
    return [name for name, lag in lags.items() if not lag], {name: lag for name, lag in lags.items() if lag}


def describe_lag(lagging: Mapping[str, str]) -> str:
    return ", ".join(f"{name} ({lag})" for name, lag in lagging.items())


def _describe_missing(status: Status | UnreadableHost, raft_index: int, height: int) -> str:
    """Return what a member lacks, empty if it is in sync."""
    if isinstance(status, UnreadableHost) or not status["raft"] or not status["raft_index"]:
        return "does not respond as a Raft member"
    if status["raft_index"] < raft_index:
        return f"Raft index {status['raft_index']} of {raft_index}"
    if (status["height"] or 0) < height - MAX_LAG:
        return f"height {status['height']} of {height}"
    client = status["execution"]
    if client is None:
        return "execution client does not respond" if "execution" in (status["reasons"]) else ""
    return f"execution client at height {client['height']} of {height}" if client["height"] < height - MAX_LAG else ""


def measure_drill(inventory: Inventory) -> DrillResult:
    """Return the downtime after each fault of this drill (``faults``, ``longest_s``), and ``lines`` to print.

    ``waits`` describes how long followers wait for an unresponsive leader, which is usually most of the downtime.
    Raises RunningError if the blocks that were read do not reach back to the fault.
    """
    last = max((status["height"] or 0 for status in inventory.statuses("level").values()), default=0)
    times = {int(height): time / 1e9 for height, time in block_times(inventory.statuses("after")).items()}
    if last not in times:
        raise RunningError(
            f"Cannot measure the downtime: the last block before the fault is {last}, but only the blocks from "
            f"{min(times, default=0)} on were read. Run the drill again."
        )
    since = [time for height, time in times.items() if height >= last]
    leaders = {variable: ", ".join(find_leaders(inventory.statuses(variable))) for variable in ("level", "after")}
    fault: Fault = {
        "kind": str(inventory.values["kind"]),
        "pause_s": round(max((after - before for before, after in pairwise(since)), default=0.0), 1),
        "led": leaders["level"],
        "leads": leaders["after"],
    }
    faults = [*inventory.values["earlier"], fault]
    lines = [
        f"{one['led']} {one['kind']}: downtime {one['pause_s']:.1f} s, leader afterwards {one['leads']}"
        for one in faults
    ]
    waits = _describe_election_delay(inventory)
    return {
        "faults": faults,
        "longest_s": max(one["pause_s"] for one in faults),
        "lines": [*lines, waits],
        "waits": waits,
    }


def _describe_election_delay(inventory: Inventory) -> str:
    profiles = inventory.profiles
    now_ms = max((float(profile["heartbeat_ms"]) for profile in profiles.values()), default=0.0)
    round_trip_ms = inventory.sequencer_profile["round_trip_ms"]
    final = timings(round_trip_ms, inventory.setting("evnode_config_overrides"))
    final_ms = duration_ms(final[HEARTBEAT])

    def span(shortest_ms: float) -> str:
        return f"{shortest_ms / 1000:g} to {shortest_ms / 500:g} s"

    text = f"Followers waited {span(now_ms)} for an unresponsive leader before they started an election."
    if now_ms <= final_ms:
        return text
    # The drill has stopped the node whose lease needed the longer timeouts.
    return f"{text} To shorten this to {span(final_ms)}, run {inventory.values['commands']['migrate']}"
