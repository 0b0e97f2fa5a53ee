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


def test_guard_without_proof_tolerates_only_one_failure() -> None:
    assert search_failover(next_leader.guarded_without_proof).complete
    assert search_failover(next_leader.guarded_without_proof, faults=1).broken
