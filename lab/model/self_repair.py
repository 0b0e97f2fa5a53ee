# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Three members that repair themselves by a restart, beside a run that stops members too.

Two nodes must never be down together. A repair reads the other members, and stops its node a moment later. The model
assumes that this moment is shorter than a slot, which the repair enforces with a deadline.

A run's lock expires unless it is renewed. The run begins a step only if no lock is overdue, and the model assumes that
the step stops its node before such a lock can expire, which takes five minutes. A revert does not check the locks. It
relies on the marker of the unfinished change, which does not expire.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.turns import Turns

MEMBERS = 3
_CYCLE = 3 * MEMBERS
"""With one block in a slot, the turns repeat after this many blocks."""
CONDITIONS = (
    "the turns",
    "the gap after a turn",
    "the check of the other members",
    "the run lock",
    "the check of all locks before a step",
    "the margin before a lock expires",
    "the marker of an unfinished change",
)
_RUN_LOCKS = ("run", "overdue", "expired")


class Member(NamedTuple):
    is_down: bool = False
    lock: str = ""
    """Who holds the run lock of this host: repair, nobody, or a run that has renewed it (run, overdue, expired)."""
    repair: str = ""
    """begun (a leader drains), checked, late (a slot has passed since the check), or restarting."""


class State(NamedTuple):
    """``left_out``: one of ``CONDITIONS``. ``may_revert``: the run has marked a change as unfinished.

    ``run``: idle, locking, locked, checked (all members were in sync), or stepping (it may stop a member).
    """

    left_out: str = ""
    members: tuple[Member, ...] = (Member(),) * MEMBERS
    height: int = 0
    run: str = "idle"
    may_revert: bool = False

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
    yield from _lock_steps(state)
    yield from _run_steps(state)


def _member_steps(state: State, index: int) -> Iterator[tuple[str, Member]]:
    member, turns = state.members[index], Turns(index, MEMBERS, slot_blocks=1)
    may_begin, may_stop = turns.may_begin(state.height), turns.may_stop(state.height)
    if state.left_out == "the turns":
        may_begin = may_stop = True
    if state.left_out == "the gap after a turn":
        may_stop = may_stop or turns.may_stop(state.height - 1)
    if state.may_revert and state.left_out != "the marker of an unfinished change":
        may_begin = False
    if member.is_down:
        yield "is in sync again", member._replace(is_down=False)  # never, if it is broken or in maintenance
    if member.repair:
        lock = "" if member.lock == "repair" else member.lock
        yield "ends its repair, or that is killed", member._replace(repair="", lock=lock)
    elif may_begin and state.left_out == "the run lock":
        yield "begins a repair", member._replace(repair="begun")
    elif may_begin and member.lock in ("", "expired"):
        yield "begins a repair", member._replace(repair="begun", lock="repair")
    if member.repair == "begun" and may_stop and (state.is_whole or state.left_out == "the check of the other members"):
        yield "finds all members in sync", member._replace(repair="checked")
    if member.repair in ("checked", "late"):
        yield "stops its node", member._replace(repair="restarting", is_down=True)


def _lock_steps(state: State) -> Iterator[Step]:
    for index, member in enumerate(state.members):
        name = f"node-{index + 1}"
        if member.lock == "run" and state.run != "stepping":
            yield f"the lock of {name} becomes overdue", state.put(index, member._replace(lock="overdue"))
        if member.lock == "overdue":
            yield f"the lock of {name} expires", state.put(index, member._replace(lock="expired"))
        renewed = state.put(index, member._replace(lock="run"))
        if state.run in ("idle", "locking") and member.lock not in ("repair", "run"):
            yield f"a run locks {name}, or takes a dead run's lock over", renewed._replace(run="locking")
        elif member.lock in ("overdue", "expired"):
            yield f"the run renews the lock of {name}", renewed


def _run_steps(state: State) -> Iterator[Step]:
    locks = {member.lock for member in state.members}
    accepted = {"run", "overdue"} if state.left_out == "the margin before a lock expires" else {"run"}
    holds_all = locks <= accepted or state.left_out == "the check of all locks before a step"
    if state.run == "locking" and locks == {"run"}:
        yield "the run has all locks", state._replace(run="locked")
    if state.run == "locked" and locks == {"run"}:
        yield "the run marks a change as unfinished", state._replace(may_revert=True)
    if state.run == "locked" and state.is_whole:
        yield "the run finds all members in sync", state._replace(run="checked")
    if state.run == "checked" and holds_all:
        yield "the run begins a step", state._replace(run="stepping")
    if state.run == "stepping" or (state.run == "checked" and state.may_revert):
        for index, member in enumerate(state.members):
            stopped = state.put(index, member._replace(is_down=True))
            yield f"the run stops node-{index + 1}", stopped._replace(run="locked")
    if state.run != "idle":
        members = tuple(member._replace(lock="") if member.lock in _RUN_LOCKS else member for member in state.members)
        yield "the run ends", state._replace(members=members, run="idle", may_revert=False)
        yield "the run and its step die", state._replace(run="idle")


def violated(state: State) -> str:
    return "two nodes are down together" if sum(member.is_down for member in state.members) > 1 else ""


def end(_state: State) -> tuple[str, str]:
    return "stuck", "no member can ever repair itself"
