# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The first block of a new three-member cluster, whose first leader exits before, while or after producing it.

All stores end at block N, and the Raft logs have no block. What ev-node does depends on how it became the leader:

* a process that was elected before it ever followed produces the block after its store, ignoring the Raft log;
* a process that has followed first applies the block in the Raft log, and exits if there is none.

Two different blocks N+1 must never become visible. The collection's rule decides when the first leader may restart.
A second leader that exits within the same seconds is not modelled.

To see the double-signing on a real cluster without the restart delay, freeze the followers for 0.5 s, 3 ms after a
block is begun.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple

QUORUM = 2
ELECTIONS = 5
"""The maximum number of elections that are searched."""


class Member(NamedTuple):
    """One member: its Raft log as (term, block), with block 0 for an entry without one, and its store's block N+1."""

    log: tuple[tuple[int, int], ...] = ()
    store: int = 0
    role: str = "waits"
    """waits, elected (a quorum has not replicated its log yet), leads, or ended."""
    followed: bool = False
    """Whether this process has heard from a leader before."""


class State(NamedTuple):
    """The members, with the first leader first, and how often its process may still exit."""

    members: tuple[Member, ...] = (Member(),) * 3
    faults: int = 2
    term: int = 0
    signed: int = 0
    seen: frozenset[int] = frozenset()
    """The blocks N+1 that are visible to others."""

    def put(self, index: int, member: Member) -> State:
        return self._replace(members=(*self.members[:index], member, *self.members[index + 1 :]))


Rule = Callable[[State], bool]
Step = tuple[str, State]


def by_its_log(state: State) -> bool:
    """Start the first leader immediately if its own Raft log has no block, and otherwise once another member leads."""
    first, *others = state.members
    return not _block(first) or any(other.role == "leads" for other in others)


def always(_state: State) -> bool:
    """Start the first leader like any other member."""
    return True


def successors(rule: Rule, state: State) -> Iterator[Step]:
    """Yield every possible next step. The label of a fault starts with "!"."""
    led = any(member.role in ("elected", "leads") for member in state.members)
    for index, member in enumerate(state.members):
        name = f"node-{index + 1}"
        if member.role == "ended" and (index or rule(state)):
            yield f"{name} starts again", state.put(index, member._replace(role="waits"))
        elif member.role == "waits" and not led and state.term < ELECTIONS and _votes(state, member) >= QUORUM:
            # The others wait for the first leader, so it is the first to stand for election.
            if state.term or not index:
                log = (*member.log, (state.term + 1, 0))
                elected = state.put(index, member._replace(role="elected", log=log))
                yield f"{name} is elected", elected._replace(term=state.term + 1)
        elif member.role in ("elected", "leads"):
            yield from _lead(state, index, name)
            if state.faults and not index:
                ended = state.put(index, member._replace(role="ended", followed=False))
                yield f"!the process of {name} ends", ended._replace(faults=state.faults - 1)


def _lead(state: State, index: int, name: str) -> Iterator[Step]:
    leader = state.members[index]
    for other, member in enumerate(state.members):
        if member.role == "waits" and member.log != leader.log:
            follows = member._replace(log=leader.log, followed=True)
            yield f"node-{other + 1} has the log of {name}", state.put(other, follows)
    agreed = sum(member.log == leader.log for member in state.members) >= QUORUM
    block, new = _block(leader), state.signed + 1
    if leader.role == "elected" and agreed:
        if leader.followed and not block:
            yield f"{name} has followed, finds no block and ends", state.put(index, Member(leader.log, 0, "ended"))
        elif block and not leader.store and not leader.followed:
            forked = state.put(index, leader._replace(role="leads", store=new))
            yield f"{name} signs block N+1 again", forked._replace(signed=new, seen=state.seen | {block, new})
        else:
            seen = state.seen | {block} if block else state.seen
            yield f"{name} leads", state.put(index, leader._replace(role="leads", store=block))._replace(seen=seen)
    elif leader.role == "leads" and not leader.store:
        if not block:
            proposed = leader._replace(log=(*leader.log, (state.term, new)))
            yield f"{name} signs block N+1", state.put(index, proposed)._replace(signed=new)
        elif agreed:
            stored = state.put(index, leader._replace(store=block))
            yield f"{name} publishes block N+1", stored._replace(seen=state.seen | {block})


def violated(state: State) -> str:
    """Return the violated invariant, or an empty string."""
    return "two blocks N+1 can be seen" if len(state.seen) > 1 else ""


def end(state: State) -> tuple[str, str]:
    """Return the name of a terminal state."""
    return ("block production continues" if state.seen else "too many elections"), ""


def _votes(state: State, candidate: Member) -> int:
    """Count the votes for a candidate. A member does not vote for a log that is older than its own."""
    own = (candidate.log[-1][0], len(candidate.log)) if candidate.log else (0, 0)
    logs = [member.log for member in state.members if member.role == "waits"]
    return sum(((log[-1][0], len(log)) if log else (0, 0)) <= own for log in logs)


def _block(member: Member) -> int:
    return next((block for _term, block in reversed(member.log) if block), 0)
