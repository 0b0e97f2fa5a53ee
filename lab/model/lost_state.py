# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members that systemd starts with less state than they had, while no run is watching.

A stopped member's Raft directory, block store or execution data becomes empty or an older copy. Any quorum of the
running members may elect one with their longest Raft log, which covers all partitions. That leader signs the height
after its own last block. No height may be signed twice. ``RULES`` are what prevents it, and each one is needed.

The model assumes that the guard's record is current and survives. The single sequencer has produced only one block, so
a block store can be empty before the cluster's first block, but not older. ``docs/design/safety.md`` lists both risks.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from typing import NamedTuple

LAST_SINGLE_BLOCK = 1
START_CHECK = "the start check, as in version 1.5.0"
RECORD = "the guard's record of the Raft files"
STORE_CHECK = "the check for an empty block store"
GUARD = "the guard"
REPLAY = "the replay of blocks to the execution client"
QUORUM_IN_SYNC = "a quorum in sync before repair writes a new Raft log"
RULES = (START_CHECK, RECORD, STORE_CHECK, GUARD, REPLAY, QUORUM_IN_SYNC)


class Member(NamedTuple):
    """The newest block in each part of its state. ``logged`` is 0 in a sealed Raft log, and None without a log."""

    runs: bool = True
    logged: int | None = 0
    stored: int = LAST_SINGLE_BLOCK
    executed: int = LAST_SINGLE_BLOCK
    recorded: int = 0


class State(NamedTuple):
    left_out: str = ""
    members: tuple[Member, ...] = (Member(),) * 3
    newest: int = LAST_SINGLE_BLOCK
    blocks: int = 2
    """How many more blocks are produced."""
    faults: int = 1

    @property
    def quorum(self) -> int:
        return len(self.members) // 2 + 1

    def put(self, index: int, member: Member) -> State:
        return self._replace(members=(*self.members[:index], member, *self.members[index + 1 :]))


def successors(state: State) -> Iterator[tuple[str, State]]:
    """Yield every possible next step. The label of a fault starts with "!"."""
    for voters, leader, height in _list_elections(state) if state.blocks else ():
        after = state._replace(newest=height, blocks=state.blocks - 1)
        for index in voters:
            member = state.members[index]._replace(logged=height, recorded=height)
            is_level = index == leader or member.stored == member.executed == height - 1
            after = after.put(index, member._replace(stored=height, executed=height) if is_level else member)
        yield f"{' and '.join(f'node-{index + 1}' for index in voters)} commit block {height}", after
    for index, member in enumerate(state.members):
        for label, changed in _list_own_steps(state, index):
            yield f"node-{index + 1} {label}", state.put(index, changed)
        if state.faults and not member.runs:
            for label, changed in _list_losses(member):
                yield f"!node-{index + 1} {label}", state.put(index, changed)._replace(faults=state.faults - 1)


def _list_elections(state: State) -> Iterator[tuple[tuple[int, ...], int, int]]:
    """Yield each quorum, a leader that it can elect, and the height that this leader would sign."""
    running = [index for index, member in enumerate(state.members) if member.runs]
    for size in range(state.quorum, len(running) + 1):
        for voters in itertools.combinations(running, size):
            longest = max(state.members[index].logged or 0 for index in voters)
            for index in voters:
                leader = state.members[index]
                is_killed = leader.stored < longest and state.left_out != GUARD
                is_replaying = leader.executed < leader.stored and state.left_out != REPLAY
                if (leader.logged or 0) == longest and not is_killed and not is_replaying:
                    yield voters, index, min(leader.stored, leader.executed) + 1


def _list_own_steps(state: State, index: int) -> Iterator[tuple[str, Member]]:
    member = state.members[index]
    if member.runs:
        yield "stops", member._replace(runs=False)
        if member.stored < state.newest:
            yield "fetches its missing blocks", member._replace(stored=state.newest)
        if member.executed < member.stored:
            yield "replays blocks to its execution client", member._replace(executed=member.stored)
    elif not _has_lost_raft_state(state, member):
        if member.stored or member.recorded or state.left_out in (START_CHECK, STORE_CHECK):
            yield "is started by systemd", member._replace(runs=True, logged=member.logged or 0)
    elif state.left_out == QUORUM_IN_SYNC or _is_quorum_in_sync(state):
        yield "gets a new Raft log from repair", member._replace(logged=0, recorded=0)


def _has_lost_raft_state(state: State, member: Member) -> bool:
    if state.left_out == START_CHECK:
        return False
    return member.logged is None or (member.logged < member.recorded and state.left_out != RECORD)


def _is_quorum_in_sync(state: State) -> bool:
    logs = [member.logged or 0 for member in state.members if member.runs]
    return logs.count(max(logs, default=0)) >= state.quorum


def _list_losses(member: Member) -> Iterator[tuple[str, Member]]:
    yield "loses its Raft directory", member._replace(logged=None)
    for height in range(member.logged or 0):
        if height != LAST_SINGLE_BLOCK:
            yield f"gets a copy of its Raft directory from block {height}", member._replace(logged=height)
    for height in range(member.stored):
        yield f"gets a block store with {height} blocks", member._replace(stored=height)
    for height in range(member.executed):
        yield f"gets execution data with {height} blocks", member._replace(executed=height)


def violated(state: State) -> str:
    """Return the violated invariant, or an empty string."""
    repeated = [height for _voters, _leader, height in _list_elections(state) if height <= state.newest]
    return f"block {min(repeated)} can be signed twice" if repeated else ""


def end(_state: State) -> tuple[str, str]:
    """Return the name of a terminal state."""
    return "no member can start", ""
