# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decisions about a running cluster: whether a member may join, restart or fail."""

from __future__ import annotations

import typing as t
from itertools import pairwise

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

from .._model.running_nodes import MAX_LAG, block_times
from .._node_config.timings import HEARTBEAT, duration_ms, timings

if t.TYPE_CHECKING:
    from collections.abc import Mapping

    from .._model.results import Drilled, Fault, Level, Sentence
    from .._model.status import Status
    from .._settings.inventory import Inventory


class RunningError(HaError):
    """The operation was refused, or its result is unknown; the message says why."""


def replace(inventory: Inventory) -> Level:
    """Return ``holders``, the members with the whole Raft log. Raises RunningError if they are no quorum.

    A blank member votes for any candidate. Together with members that lag it could be a quorum without the newest
    blocks, and sign them again. So a quorum of the other members has to hold every entry that any of them held before.
    """
    joining, quorum = ", ".join(inventory.chain["joining"]), inventory.chain["cluster"]["quorum"]
    holders, lagging = _level(inventory)
    if len(holders) < quorum:
        raise RunningError(
            f"{joining} was not started: {quorum} other members must have the complete Raft log first, and the number "
            f"that do is {len(holders)}. Not in sync: {_named(lagging)}. An empty member could form a quorum with "
            "lagging ones and double-sign blocks. Wait until they have caught up, or fix them, and run again."
        )
    return {"holders": holders}


def margin(inventory: Inventory) -> Level:
    """Return ``holders`` and the ``leader``. Raises RunningError if the chain would stop with one member less.

    Exactly one member has to report that it leads. Leadership moves within milliseconds and members are read one after
    the other, so several may report it. If all of these failed, there might be no quorum.
    """
    holders, lagging = _level(inventory)
    if len(holders) <= inventory.chain["cluster"]["quorum"]:
        raise RunningError(
            f"Stopping the leader would leave no quorum of members in sync (in sync now: {len(holders)} of "
            f"{len(inventory.names)}). Not in sync: {_named(lagging)}. Nothing was changed. Fix these members, and run "
            "again."
        )
    return {"holders": holders, "leader": _leader(inventory)}


def lead(inventory: Inventory) -> Level:
    """Return the ``leader`` and its ``successor``. Raises RunningError if that member may not take its place.

    The node of the old leader ends, so a quorum of the others has to be level.
    """
    successor, quorum = inventory.successor, inventory.chain["cluster"]["quorum"]
    (holders, lagging), leader = _level(inventory), _leader(inventory)
    level_others = [name for name in holders if name != leader]
    if successor != leader and (successor in lagging or len(level_others) < quorum):
        raise RunningError(
            f"Cannot transfer leadership: {successor} must be in sync, and so must a quorum that does not include "
            f"{leader}. Not in sync: {_named(lagging)}. {leader} still leads. Fix these members, and run again."
        )
    return {"leader": leader, "successor": successor}


def _leader(inventory: Inventory) -> str:
    leaders = [name for name, status in inventory.statuses("level").items() if status.get("leader")]
    if len(leaders) != 1:
        raise RunningError(
            f"The cluster does not have exactly one leader (leaders: {', '.join(leaders) or 'none'}). An election may "
            "be in progress. Nothing was changed. Run again."
        )
    return leaders[0]


def others(inventory: Inventory) -> None:
    """Raise RunningError if ``restart_member`` has a role in the cluster, and another member is not level."""
    member = str(inventory.values["member"])
    _holders, lagging = _level(inventory)
    lagging.pop(member, None)
    # A member without a role does not count for the quorum, and its restart may restore it.
    if lagging and inventory.statuses("level")[member].get("raft"):
        raise RunningError(
            f"{member} was not restarted, because all other members must be in sync first. Not in sync: "
            f"{_named(lagging)}. Fix these members, and run again."
        )


def _level(inventory: Inventory) -> tuple[list[str], dict[str, str]]:
    """Return the members that are level, and what each of the others lacks.

    A level member has every Raft log entry, and nearly every block in its node and its execution client, that any had
    before. ev-node elects members by their Raft log only, but one whose client lags makes no block. Members are not
    read at the same moment, but the second reading starts when the first has ended on all of them.
    """
    earlier = inventory.statuses("reference").values()
    raft_index = max((status.get("raft_index") or 0 for status in earlier), default=0)
    height = max((status.get("height") or 0 for status in earlier), default=0)
    lags = {
        name: _lag(status, raft_index, height)
        for name, status in inventory.statuses("level").items()
        if name not in inventory.chain["joining"]
    }
    return [name for name, lag in lags.items() if not lag], {name: lag for name, lag in lags.items() if lag}


def _named(lagging: Mapping[str, str]) -> str:
    return ", ".join(f"{name} ({lag})" for name, lag in lagging.items())


def _lag(status: Status, raft_index: int, height: int) -> str:
    """Return what a member lacks to be level, empty if it is level."""
    if not status.get("raft") or not status.get("raft_index"):
        return "does not respond as a Raft member"
    if status["raft_index"] < raft_index:
        return f"Raft index {status['raft_index']} of {raft_index}"
    if (status.get("height") or 0) < height - MAX_LAG:
        return f"height {status['height']} of {height}"
    client = status.get("execution")
    if client is None:
        return "execution client does not respond" if "execution" in (status.get("reasons") or {}) else ""
    return f"execution client at height {client['height']} of {height}" if client["height"] < height - MAX_LAG else ""


def restarted(inventory: Inventory) -> Sentence:
    """Return what a restart has done, and the longest time without a block meanwhile, as far as blocks were read."""
    begin = max((status.get("height") or 0 for status in inventory.statuses("before").values()), default=0)
    times = block_times(inventory.statuses("after"))
    since = [time for height, time in times.items() if int(height) >= begin]
    longest_s = max((later - earlier for earlier, later in pairwise(since)), default=0) / 1e9
    program = str(inventory.setting("evnode_program") or "")
    what = f"the binary {program}" if program else "the settings from the inventory"
    return {"sentence": f"All members run with {what}. Longest gap between blocks: {longest_s:.1f} s."}


def drill(inventory: Inventory) -> Drilled:
    """Return the pause after each fault of this drill, ``faults`` and ``longest_s``, and ``lines`` to print.

    ``waits`` tells how long followers wait for a silent leader, which is the largest part of most pauses.

    Raises RunningError if the blocks that were read do not reach back to the fault.
    """
    last = max(status.get("height") or 0 for status in inventory.statuses("level").values())
    times = {int(height): time / 1e9 for height, time in block_times(inventory.statuses("after")).items()}
    if last not in times:
        raise RunningError(
            f"Cannot measure the downtime: the last block before the fault is {last}, but only the blocks from "
            f"{min(times, default=0)} on were read. Run the drill again."
        )
    since = [time for height, time in times.items() if height >= last]
    leaders = {
        variable: ", ".join(name for name, status in inventory.statuses(variable).items() if status.get("leader"))
        for variable in ("level", "after")
    }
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
    waits = _waits(inventory)
    return {
        "faults": faults,
        "longest_s": max(one["pause_s"] for one in faults),
        "lines": [*lines, waits],
        "waits": waits,
    }


def _waits(inventory: Inventory) -> str:
    profiles = inventory.profiles
    now_ms = max((float(profile.get("heartbeat_ms") or 0) for profile in profiles.values()), default=0.0)
    round_trip_ms = inventory.chain["sequencer"].get("round_trip_ms") or 0
    final = timings(round_trip_ms, inventory.setting("evnode_config_overrides"))
    final_ms = duration_ms(final[HEARTBEAT])

    def span(shortest_ms: float) -> str:
        return f"{shortest_ms / 1000:g} to {shortest_ms / 500:g} s"

    text = f"Followers waited {span(now_ms)} for an unresponsive leader before they started an election."
    if now_ms <= final_ms:
        return text
    # The drill has ended the node whose lease needed the longer time-outs.
    return f"{text} To shorten this to {span(final_ms)}, run {inventory.values['commands']['migrate']}"
