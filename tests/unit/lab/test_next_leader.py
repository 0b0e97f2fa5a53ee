# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model of a leader that dies while it replicates a block."""

from __future__ import annotations

from functools import partial
from typing import Any

from lab.model import next_leader
from lab.model.search import SearchResult, search


def search_failover(guard: next_leader.Guard, faults: int = 0) -> SearchResult[Any]:
    """Search the states after the leader's death, with up to `faults` further crashes."""
    steps = partial(next_leader.successors, guard)
    return search(next_leader.State(faults=faults), steps, next_leader.violated, next_leader.end)


def test_without_guards_the_next_leader_double_signs() -> None:
    found = search_failover(next_leader.unguarded)
    assert found.broken == "there are two blocks N+1"
    assert found.trace[-1] == "node-2 produces block N+1 again"


def test_with_guards_the_chain_continues_from_every_state() -> None:
    """This holds even if two more processes crash within the same seconds."""
    found = search_failover(next_leader.guarded, faults=2)
    assert found.complete and set(found.ends) == {"block production continues"}


def test_a_broken_member_never_signs_again_however_often_it_is_elected() -> None:
    def search_with(guard: next_leader.Guard) -> SearchResult[Any]:
        steps = partial(next_leader.successors, guard)
        return search(next_leader.with_broken_member(), steps, next_leader.violated, next_leader.end)

    assert search_with(next_leader.giving_up).broken == "there are two blocks N+1"
    found = search_with(next_leader.guarded)
    assert found.complete and "block production continues" in found.ends
