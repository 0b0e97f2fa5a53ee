# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Three members that repair themselves by a restart, beside a run that stops members too.

Two nodes must never be down together. A repair reads the other members, and stops its node a moment later. The model
assumes that this moment is shorter than a slot, which the repair enforces with a deadline.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._da_monitor.turns import Turns

MEMBERS = 3
_CYCLE = 3 * MEMBERS
"""With one block in a slot, the turns repeat after this many blocks."""
CONDITIONS = ("the turns", "the gap after a turn", "the check of the other members", "the run lock")


class Member(NamedTuple):
    is_down: bool = False
    lock: str = ""
    """Who holds the run lock of this host: repair, run or nobody."""
    repair: str = ""
    """begun (a leader drains), checked, late (a slot has passed since the check), or restarting."""


class State(NamedTuple):
    """``left_out``: one of ``CONDITIONS``. ``run``: idle, locking, or checked (it may stop a member)."""

    left_out: str = ""
    members: tuple[Member, ...] = (Member(),) * MEMBERS
    height: int = 0
    run: str = "idle"

    def put(self, index: int, member: Member) -> State:
        return self._replace(members=(*self.members[:index], member, *self.members[index + 1 :]))

    @property
    def is_whole(self) -> bool:
        return not any(member.is_down for member in self.members)


Step = tuple[str, State]


def successors(state: State) -> Iterator[Step]:
    if not any(member.repair == "late" for member in state.members):
        members = tuple(each._replace(repair="late") if each.repair == "checked" else each for each in state.members)
        yield "a slot passes", state._replace(members=members, height=(state.height + 1) % _CYCLE)
    for index in range(MEMBERS):
        for label, member in _member_steps(state, index):
            yield f"node-{index + 1} {label}", state.put(index, member)
    yield from _run_steps(state)


def _member_steps(state: State, index: int) -> Iterator[tuple[str, Member]]:
    member, turns = state.members[index], Turns(index, MEMBERS, slot_blocks=1)
    may_begin, may_stop = turns.may_begin(state.height), turns.may_stop(state.height)
    if state.left_out == "the turns":
        may_begin = may_stop = True
    if state.left_out == "the gap after a turn":
        may_stop = may_stop or turns.may_stop(state.height - 1)
    if member.is_down:
        yield "is in sync again", member._replace(is_down=False)  # never, if it is broken or in maintenance
    if member.repair:
        lock = "" if member.lock == "repair" else member.lock
        yield "ends its repair, or that is killed", member._replace(repair="", lock=lock)
    elif may_begin and state.left_out == "the run lock":
        yield "begins a repair", member._replace(repair="begun")
    elif may_begin and not member.lock:
        yield "begins a repair", member._replace(repair="begun", lock="repair")
    if member.repair == "begun" and may_stop and (state.is_whole or state.left_out == "the check of the other members"):
        yield "finds all members in sync", member._replace(repair="checked")
    if member.repair in ("checked", "late"):
        yield "stops its node", member._replace(repair="restarting", is_down=True)


def _run_steps(state: State) -> Iterator[Step]:
    for index, member in enumerate(state.members):
        if not member.lock:
            yield (
                f"the run locks node-{index + 1}",
                state.put(index, member._replace(lock="run"))._replace(run="locking"),
            )
        if state.run == "checked":
            stopped = state.put(index, member._replace(is_down=True))
            yield f"the run stops node-{index + 1}", stopped._replace(run="locking")
    if all(member.lock == "run" for member in state.members) and state.is_whole:
        yield "the run finds all members in sync", state._replace(run="checked")
    if state.run != "idle":
        members = tuple(member._replace(lock="") if member.lock == "run" else member for member in state.members)
        yield "the run ends", state._replace(members=members, run="idle")


def violated(state: State) -> str:
    return "two nodes are down together" if sum(member.is_down for member in state.members) > 1 else ""


def end(_state: State) -> tuple[str, str]:
    return "stuck", "no member can ever repair itself"
