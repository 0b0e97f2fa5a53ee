# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Breadth-first search of a model, which visits every reachable state once."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, field


@dataclass
class SearchResult[State: Hashable]:
    """The result of a search."""

    states: int = 0
    steps: int = 0
    complete: bool = True
    """Whether every reachable state was visited. False if the search stopped at its limit or at a violation."""
    ends: dict[str, int] = field(default_factory=dict)
    """The number of terminal states, by name."""
    broken: str = ""
    """The violated invariant, or an empty string."""
    trace: list[str] = field(default_factory=list)
    """The steps that lead to the violation."""


def search[State: Hashable](
    initial: State,
    successors: Callable[[State], Iterable[tuple[str, State]]],
    violated: Callable[[State], str],
    end: Callable[[State], tuple[str, str]],
    *,
    limit: int = 20_000_000,
) -> SearchResult[State]:
    """Visit all states. The search is breadth-first, so the trace to a violation is a shortest one.

    ``violated`` returns the invariant that a state violates. ``end`` is called for terminal states, whose only steps
    are faults (labels that start with "!"). It returns their name, and the invariant that ending there violates.
    """
    result: SearchResult[State] = SearchResult()
    parents: dict[State, State | None] = {initial: None}
    level = [initial]
    while level:
        next_level: list[State] = []
        for state in level:
            broken = violated(state)
            is_terminal = True
            if not broken:
                for label, after in successors(state):
                    result.steps += 1
                    is_terminal = is_terminal and label.startswith("!")
                    if after not in parents:
                        parents[after] = state
                        next_level.append(after)
            if is_terminal and not broken:
                name, broken = end(state)
                result.ends[name] = result.ends.get(name, 0) + 1
            if broken:
                result.broken, result.trace, result.complete = broken, trace(parents, state, successors), False
                result.states = len(parents)
                return result
        if len(parents) > limit:
            result.complete = False
            break
        level = next_level
    result.states = len(parents)
    return result


def trace[State: Hashable](
    parents: dict[State, State | None], state: State, successors: Callable[[State], Iterable[tuple[str, State]]]
) -> list[str]:
    """Return the steps from the initial state to this one."""
    steps: list[str] = []
    while (before := parents[state]) is not None:
        steps.append(next(label for label, after in successors(before) if after == state))
        state = before
    return steps[::-1]
