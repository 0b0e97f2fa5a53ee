# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model check detects the defects that it is meant to. `make model` runs it with five members and two faults."""

from __future__ import annotations

import dataclasses
import functools
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import coordinator, participant
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import (
    CLUSTER,
    SINGLE,
    Ack,
    Commit,
    Due,
    Event,
    Head,
    Lost,
    Plan,
    Reach,
    Return,
    Send,
    Timer,
    Told,
)
from lab.model import first_block, leases, outage
from lab.model.__main__ import examine, variants
from lab.model.handover import Handover
from lab.model.search import SearchResult, search


def search_handover(to: str, faults: int = 1, **options: Any) -> SearchResult[Any]:
    """Search a handover of three members."""
    model = Handover(to, 2, faults, **options)
    return search(model.initial(), model.successors, model.violated, model.end)


def test_search_visits_every_state_once_and_finds_the_shortest_trace() -> None:
    def steps(number: int) -> list[tuple[str, int]]:
        return [("one more", number + 1), ("twice", number * 2)] if number < 8 else [("!a fault", number)]

    whole = search(1, steps, lambda _number: "", lambda number: (str(number), ""))
    assert (whole.states, whole.complete) == (11, True)
    assert whole.ends == {str(number): 1 for number in (8, 10, 12, 14)}
    violating = search(1, steps, lambda number: "six" if number == 6 else "", lambda _number: ("end", ""))
    assert (violating.broken, violating.trace) == ("six", ["one more", "one more", "twice"])
    bad_end = search(1, steps, lambda _number: "", lambda number: ("end", "too far" if number > 8 else ""))
    assert bad_end.broken == "too far"


@pytest.mark.parametrize("variant", [variant for variant in variants(3, 1) if not variant.adversary], ids=str)
def test_three_members_with_one_fault_keep_every_invariant(variant: Any) -> None:
    found, _seconds = examine(variant)
    assert found.broken == "" and found.complete, found.trace
    # A search that never gets past the first message would find no violation either.
    assert {"the single sequencer produces", "a cluster of 3 produces"} <= set(found.ends)


@pytest.mark.parametrize(
    ("to", "end"), [(CLUSTER, "a cluster of 3 produces"), (SINGLE, "the single sequencer produces")]
)
def test_without_faults_there_is_one_end_state(to: str, end: str) -> None:
    assert set(search_handover(to, faults=0).ends) == {end}


@pytest.mark.parametrize("to", [CLUSTER, SINGLE])
def test_search_shortcuts_omit_no_end_state(to: str) -> None:
    short, whole = search_handover(to), search_handover(to, shortcuts=False)
    assert short.complete and whole.complete
    assert set(short.ends) == set(whole.ends) and short.states < whole.states


# ---- one safeguard removed ------------------------------------------------------------------------------------------


def test_detects_abort_if_a_node_asks_its_peers_only_once() -> None:
    assert search_handover(SINGLE, faults=0, asks_again=False).broken.startswith("a rollback completes")


def test_detects_abort_if_the_only_node_with_the_last_block_stops() -> None:
    def stop_early(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        after, actions = coordinator.step(plan, state, event)
        if after.is_serving:
            return dataclasses.replace(after, is_serving=False), (*actions, Reach(after.n, ""))
        return after, actions

    assert search_handover(SINGLE, faults=0, lead=stop_early).broken.startswith("a rollback completes")


def test_detects_lost_block_if_raft_logs_are_ignored() -> None:
    assert search_handover(SINGLE, faults=0, away=2, logs=False).broken.startswith("nothing lost")


@pytest.mark.parametrize(
    ("to", "unsynced", "faults", "broken"),
    [(CLUSTER, "commit", 1, "on disk"), (SINGLE, "commit", 1, "on disk"), (SINGLE, "promise", 2, "everybody agrees")],
)
def test_detects_restart_without_fsync(to: str, unsynced: str, faults: int, broken: str) -> None:
    assert search_handover(to, faults, unsynced=unsynced).broken.startswith(broken)


def test_detects_commit_announced_too_early() -> None:
    def announce_early(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        after, actions = coordinator.step(plan, state, event)
        if any(isinstance(action, Commit) for action in actions):
            told = Told("commit", after.n, after.hash)
            actions = (*(Send(peer.id, told) for peer in after.peers), *actions)
        return after, actions

    assert search_handover(CLUSTER, faults=0, lead=announce_early).broken.startswith("only a commit makes a member")


def test_detects_missing_hash_comparison() -> None:
    def skip_hash_check(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        if isinstance(event, Ack) and state.hash:
            event = event._replace(hash=state.hash)
        return coordinator.step(plan, state, event)

    assert search_handover(CLUSTER, lead=skip_hash_check).broken.startswith("equal heads")


@pytest.mark.parametrize("to", [CLUSTER, SINGLE])
def test_detects_commit_without_all_acknowledgements(to: str) -> None:
    def commit_early(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        after, actions = coordinator.step(plan, state, event)
        if isinstance(event, Ack) and after.phase == coordinator.AGREE and after.ready:
            return dataclasses.replace(after, phase=coordinator.COMMITTING), (*actions, Commit(after.n, after.hash))
        return after, actions

    assert search_handover(to, faults=0, lead=commit_early).broken.startswith("everybody agrees")


def test_detects_last_block_chosen_before_leaving_the_cluster() -> None:
    def choose_early(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        if isinstance(event, Head) and state.phase == coordinator.PAUSING:
            state = dataclasses.replace(state, ready=True)
        return coordinator.step(plan, state, event)

    with pytest.raises(AssertionError, match=r"^Reach.* while Pause is being done"):
        search_handover(SINGLE, faults=0, lead=choose_early)


@pytest.mark.parametrize(("checks", "faults"), [(["restart"], 0), (["rename"], 1)])
def test_detects_old_node_started_before_the_commit_if_a_check_is_missing(checks: list[str], faults: int) -> None:
    found = search_handover(CLUSTER, faults, old_node=True, old_node_checks=checks)
    assert found.broken.startswith("one writer: an old sequencer"), found.broken
    steps = [step for step in found.trace if "SOMEBODY" in step or "link" in step or "COMMITS" in step]
    assert steps[0] == "SOMEBODY starts the old sequencer on node-1" and len(steps) == 2


def test_detects_promise_that_expires() -> None:
    def expire_promise(plan: Plan, state: participant.State, event: Event) -> participant.Result:
        if isinstance(event, Lost) and state.phase == participant.HOLDING:
            return dataclasses.replace(state, connected=False), (Timer("silence", 60),)
        if isinstance(event, Due) and state.phase == participant.HOLDING:
            return dataclasses.replace(state, phase=participant.RETURNING), (Return(),)
        return participant.step(plan, state, event)

    assert search_handover(SINGLE, take_part=expire_promise).broken.startswith("everybody agrees")


@pytest.mark.parametrize(("rule", "broken"), [(first_block.by_its_log, ""), (first_block.always, "two blocks N+1")])
def test_first_leader_may_restart_immediately_only_without_a_block_in_its_log(
    rule: first_block.Rule, broken: str
) -> None:
    steps = functools.partial(first_block.successors, rule)
    found = search(first_block.State(faults=3), steps, first_block.violated, first_block.end)
    assert found.broken.startswith(broken) and found.complete is not bool(broken), found.trace


@pytest.mark.parametrize("start", [leases.after_the_cutover, leases.with_slow_settings, leases.before_slow_settings])
def test_no_follower_stands_for_election_before_the_leader_lease_expires(start: Any) -> None:
    def run_search(reading: leases.Reading) -> SearchResult[Any]:
        successors = functools.partial(leases.successors, reading)
        return search(start(), successors, leases.violated, leases.end)

    assert run_search(leases.by_its_file).complete
    assert run_search(leases.ignored).broken


def search_revival(reading: outage.Reading, start: outage.State, **options: bool) -> SearchResult[Any]:
    """Search the consequences of a command that starts stopped members while hosts are off."""
    steps = functools.partial(outage.successors, reading, **options)
    return search(start, steps, outage.violated, outage.end)


@pytest.mark.parametrize("start", [outage.in_one_cluster(), outage.across_clusters()._replace(faults=1)])
def test_starting_a_stopped_member_never_double_signs(start: outage.State) -> None:
    found = search_revival(outage.whole, start)
    assert found.complete, found.trace


@pytest.mark.parametrize("condition", outage.LEFT_OUT)
def test_every_condition_for_starting_a_stopped_member_is_needed(condition: str) -> None:
    start = outage.across_clusters() if condition in outage.ACROSS else outage.in_one_cluster()
    found = search_revival(outage.LEFT_OUT[condition], start)
    assert found.broken and found.trace[-1].startswith("the command starts"), found.trace


def test_undetectable_snapshot_restore_forks_the_chain() -> None:
    """A limit that docs/design/safety.md documents: no software can detect this."""
    found = search_revival(outage.whole, outage.in_one_cluster(), every_snapshot=True)
    assert "!node-3's machine is restored" in found.trace and found.broken, found.trace
