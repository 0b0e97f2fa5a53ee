# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A three-member cluster whose leader dies while it replicates a block, and the guards that check the next leaders.

Block N+1 is in the Raft logs of a quorum, a full node has it, and no follower has applied it to its store. There must
never be a second block N+1. What ev-node does depends on how it became the leader:

* a process that has followed applies the block if it is committed within 50 ms, and otherwise leads without it;
* a process that was elected right after its start leads without it;
* a process that loses the leadership, or its quorum, exits and restarts.

One member may be broken: it votes and is elected like any other, but never adds the block to its store.

The guards use the collection's own rule. Timing assumption: half a block time is enough for a follower to store what
its leader has committed, and for a member that has followed to be elected before one that has only just started.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import product
from typing import NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.rule import Leadership, Step, next_step

QUORUM = 2
ELECTIONS = 7
"""The default for the maximum number of elections that are searched."""


class Member(NamedTuple):
    """One member: the terms of its log entries, and the state of its process."""

    log: tuple[int, ...] = (1,)
    """The block is the entry of term 1. All other entries are the first entries of later leaders."""
    has_block: bool = False
    """Whether the block is in its store."""
    role: str = "waits"
    """waits, elected (ev-node has not checked its state yet), leads, ended, or lost for good."""
    has_followed: bool = True
    ended: int = 0
    """How many leaderships its guard has ended."""
    is_broken: bool = False


class State(NamedTuple):
    """The members, with the old leader first, and how many processes may still crash."""

    members: tuple[Member, ...] = (
        Member(role="ended", has_followed=False),
        Member(),
        Member(log=()),
    )
    faults: int = 1
    term: int = 1
    outcome: str = ""
    elections: int = ELECTIONS

    def put(self, index: int, member: Member) -> State:
        return self._replace(members=(*self.members[:index], member, *self.members[index + 1 :]))


Guard = Callable[[Leadership, int], Step]
"""The decision about a leadership, given how many the member's guard has already ended."""
Transition = tuple[str, State]


def guarded(leadership: Leadership, _ended: int) -> Step:
    """Every member has its guard."""
    return next_step(leadership)


def giving_up(leadership: Leadership, ended: int) -> Step:
    """Every member has a guard that lets it lead after eight interventions."""
    return Step.LEAD if ended >= 8 else next_step(leadership)


def unguarded(_leadership: Leadership, _ended: int) -> Step:
    """No member has a guard."""
    return Step.LEAD


def with_broken_member() -> State:
    """Return a state in which the old leader restarts, and the only other member with the block is broken."""
    old_leader = Member(role="ended", has_followed=False)
    return State((old_leader, Member(is_broken=True), Member(log=(), role="lost")), faults=0, elections=20)


def successors(guard: Guard, state: State) -> Iterator[Transition]:
    """Yield every possible next step. The label of a fault starts with "!"."""
    if state.outcome:
        return
    leader = next((index for index, member in enumerate(state.members) if member.role in ("elected", "leads")), None)
    for index, member in enumerate(state.members):
        name = f"node-{index + 1}"
        if member.role == "ended":
            yield f"{name} starts again", state.put(index, member._replace(role="waits"))
        elif state.faults and member.role != "lost":
            ended = state.put(index, _ended(member))
            yield f"!the process of {name} ends", ended._replace(faults=state.faults - 1)
    if leader is None:
        candidates = [index for index, member in enumerate(state.members) if _votes(state, member) >= QUORUM]
        followers = [index for index in candidates if state.members[index].has_followed]
        # A broken member restarts so often that it can win any election.
        broken = [index for index in candidates if state.members[index].is_broken]
        for index in sorted({*(followers or candidates), *broken}):
            if state.term <= state.elections:
                yield f"node-{index + 1} is elected", _elected(state, index)
    else:
        yield from _lead(guard, state, leader)


def _lead(guard: Guard, state: State, index: int) -> Iterator[Transition]:
    leader, name = state.members[index], f"node-{index + 1}"
    others = [other for other, member in enumerate(state.members) if member.role == "waits"]
    if not others:
        yield f"{name} has no quorum and ends", state.put(index, _ended(leader))
        return
    for other in others:
        member = state.members[other]
        if member.log != leader.log:
            follows = member._replace(log=leader.log, has_followed=True)
            yield f"node-{other + 1} has the log of {name}", state.put(other, follows)
    holders = [other for other in others if state.members[other].log == leader.log]
    if leader.role == "elected":
        if leader.has_followed and holders and not leader.is_broken:
            in_time = leader._replace(role="leads", has_block=True)
            yield f"{name} takes the block over and leads", state.put(index, in_time)
        yield f"{name} leads with its store as it is", state.put(index, leader._replace(role="leads"))
    elif leader.has_block:
        if holders:
            yield f"{name} produces block N+2", state._replace(outcome="block production continues")
    elif holders:
        yield from _apply_guard(guard, state, index, holders)


def _apply_guard(guard: Guard, state: State, index: int, holders: list[int]) -> Iterator[Transition]:
    """Yield the guard's decisions for a leader that still lacks the block after half a block time."""
    leader, name = state.members[index], f"node-{index + 1}"
    stored = state
    for other in holders:
        stored = stored.put(other, stored.members[other]._replace(has_block=not stored.members[other].is_broken))
    # The guard's own requests to the other members may get no response.
    for is_last_moment, seen_holders in product((False, True), (0, len(holders))):
        step = guard(
            Leadership(
                lacks_block=True,
                holders=seen_holders,
                quorum=QUORUM,
                is_last_moment=is_last_moment,
                is_transfer_requested=is_last_moment,
                has_intervened=leader.ended > 0,
            ),
            leader.ended,
        )
        if step is Step.LEAD:
            yield f"{name} produces block N+1 again", state._replace(outcome="there are two blocks N+1")
        elif step is Step.WAIT and is_last_moment:
            yield f"the guard of {name} waits too long", state._replace(outcome="there are two blocks N+1")
        elif step is Step.TRANSFER:
            for successor in holders:
                given_up = stored.put(index, _ended(leader)._replace(ended=leader.ended + 1))
                yield f"{name} hands on to node-{successor + 1}", _elected(given_up, successor)
        elif step is Step.KILL:
            given_up = stored.put(index, _ended(leader)._replace(ended=leader.ended + 1))
            yield f"the guard of {name} ends its process", given_up


def violated(state: State) -> str:
    """Return the violated invariant, or an empty string."""
    return state.outcome if state.outcome != "block production continues" else ""


def end(state: State) -> tuple[str, str]:
    """Return the name of a terminal state."""
    return state.outcome or "too many elections", ""


def _ended(member: Member) -> Member:
    return member._replace(role="ended", has_followed=False)


def _elected(state: State, index: int) -> State:
    member = state.members[index]
    term = state.term + 1
    return state.put(index, member._replace(role="elected", log=(*member.log, term)))._replace(term=term)


def _votes(state: State, candidate: Member) -> int:
    """Count the votes for a candidate. A member does not vote for a log that is older than its own."""
    if candidate.role != "waits":
        return 0
    own = _age(candidate)
    return sum(member.role == "waits" and _age(member) <= own for member in state.members)


def _age(member: Member) -> tuple[int, int]:
    return (member.log[-1] if member.log else 0, len(member.log))
