# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model finds what it is there to find; `make model` runs it on five members and two faults."""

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
    Return,
    Send,
    Timer,
    Told,
)
from lab.model import first_block, leases, outage
from lab.model.__main__ import examine, variants
from lab.model.handover import Handover
from lab.model.search import Found, search


def look(to: str, faults: int = 1, **how: Any) -> Found[Any]:
    """Search a handover of three members."""
    model = Handover(to, 2, faults, **how)
    return search(model.initial(), model.successors, model.violated, model.end)


def test_a_search_visits_every_state_once_and_finds_the_shortest_way_to_a_violation() -> None:
    def steps(number: int) -> list[tuple[str, int]]:
        return [("one more", number + 1), ("twice", number * 2)] if number < 8 else [("!a fault", number)]

    whole = search(1, steps, lambda _number: "", lambda number: (str(number), ""))
    assert (whole.states, whole.complete) == (11, True)
    assert whole.ends == {str(number): 1 for number in (8, 10, 12, 14)}
    wrong = search(1, steps, lambda number: "six" if number == 6 else "", lambda _number: ("end", ""))
    assert (wrong.broken, wrong.trace) == ("six", ["one more", "one more", "twice"])
    bad_end = search(1, steps, lambda _number: "", lambda number: ("end", "too far" if number > 8 else ""))
    assert bad_end.broken == "too far"


@pytest.mark.parametrize("variant", [variant for variant in variants(3, 1) if not variant.liar], ids=str)
def test_every_schedule_of_three_members_with_a_fault_keeps_every_promise(variant: Any) -> None:
    found, _seconds = examine(variant)
    assert found.broken == "" and found.complete, found.trace
    # A search that never gets past the first message would find nothing wrong either.
    assert {"the single sequencer produces", "a cluster of 3 produces"} <= set(found.ends)


@pytest.mark.parametrize(
    ("to", "end"), [(CLUSTER, "a cluster of 3 produces"), (SINGLE, "the single sequencer produces")]
)
def test_without_faults_there_is_one_end(to: str, end: str) -> None:
    assert set(look(to, faults=0).ends) == {end}


@pytest.mark.parametrize("to", [CLUSTER, SINGLE])
def test_the_shortcuts_of_the_search_leave_out_no_end(to: str) -> None:
    short, whole = look(to), look(to, shortcuts=False)
    assert short.complete and whole.complete
    assert set(short.ends) == set(whole.ends) and short.states < whole.states


# ---- one care taken away --------------------------------------------------------------------------------------------


def test_a_block_that_members_have_only_agreed_to_is_lost_where_that_does_not_count() -> None:
    assert look(SINGLE, faults=0, away=2, logs=False).broken.startswith("nothing lost")


@pytest.mark.parametrize(
    ("to", "unsynced", "faults", "broken"),
    [(CLUSTER, "commit", 1, "on disk"), (SINGLE, "commit", 1, "on disk"), (SINGLE, "promise", 2, "everybody agrees")],
)
def test_a_restart_that_does_not_force_to_disk_what_it_goes_on_from_is_found(
    to: str, unsynced: str, faults: int, broken: str
) -> None:
    assert look(to, faults, unsynced=unsynced).broken.startswith(broken)


def test_a_coordinator_that_tells_of_the_commit_before_it_is_found() -> None:
    def hasty(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        after, actions = coordinator.step(plan, state, event)
        if any(isinstance(action, Commit) for action in actions):
            told = Told("commit", after.n, after.hash)
            actions = (*(Send(peer.id, told) for peer in after.peers), *actions)
        return after, actions

    assert look(CLUSTER, faults=0, lead=hasty).broken.startswith("only a commit makes a member")


def test_a_coordinator_that_does_not_compare_hashes_is_found() -> None:
    def careless(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        if isinstance(event, Ack) and state.hash:
            event = event._replace(hash=state.hash)
        return coordinator.step(plan, state, event)

    assert look(CLUSTER, lead=careless).broken.startswith("equal heads")


@pytest.mark.parametrize("to", [CLUSTER, SINGLE])
def test_a_coordinator_that_is_content_with_fewer_is_found(to: str) -> None:
    def hurried(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        after, actions = coordinator.step(plan, state, event)
        if isinstance(event, Ack) and after.phase == coordinator.AGREE and after.ready:
            return dataclasses.replace(after, phase=coordinator.COMMITTING), (*actions, Commit(after.n, after.hash))
        return after, actions

    assert look(to, faults=0, lead=hurried).broken.startswith("everybody agrees")


def test_a_coordinator_that_chooses_the_last_block_before_it_has_left_the_cluster_is_found() -> None:
    def early(plan: Plan, state: coordinator.State, event: Event) -> coordinator.Result:
        if isinstance(event, Head) and state.phase == coordinator.PAUSING:
            state = dataclasses.replace(state, ready=True)
        return coordinator.step(plan, state, event)

    with pytest.raises(AssertionError, match=r"^Reach.* while Pause is being done"):
        look(SINGLE, faults=0, lead=early)


@pytest.mark.parametrize(("looks", "faults"), [(["restart"], 0), (["rename"], 1)])
def test_an_old_node_started_just_before_the_commit_is_found_unless_node_1_looks_once_more(
    looks: list[str], faults: int
) -> None:
    found = look(CLUSTER, faults, old_node=True, looks=looks)
    assert found.broken.startswith("one writer: an old sequencer"), found.broken
    steps = [step for step in found.trace if "SOMEBODY" in step or "link" in step or "COMMITS" in step]
    assert steps[0] == "SOMEBODY starts the old sequencer on node-1" and len(steps) == 2


def test_a_promise_that_ends_by_itself_is_found() -> None:
    def impatient(plan: Plan, state: participant.State, event: Event) -> participant.Result:
        if isinstance(event, Lost) and state.phase == participant.HOLDING:
            return dataclasses.replace(state, connected=False), (Timer("silence", 60),)
        if isinstance(event, Due) and state.phase == participant.HOLDING:
            return dataclasses.replace(state, phase=participant.RETURNING), (Return(),)
        return participant.step(plan, state, event)

    assert look(SINGLE, take_part=impatient).broken.startswith("everybody agrees")


@pytest.mark.parametrize(("rule", "broken"), [(first_block.by_its_log, ""), (first_block.always, "two blocks N+1")])
def test_a_first_leader_that_ended_starts_at_once_only_without_a_block_in_its_log(
    rule: first_block.Rule, broken: str
) -> None:
    steps = functools.partial(first_block.successors, rule)
    found = search(first_block.State(faults=3), steps, first_block.violated, first_block.end)
    assert found.broken.startswith(broken) and found.complete is not bool(broken), found.trace


@pytest.mark.parametrize("start", [leases.after_the_cutover, leases.with_slow_settings])
def test_no_follower_stands_for_election_before_the_lease_of_a_lost_leader_has_run_out(start: Any) -> None:
    def searched(reading: leases.Reading) -> Found[Any]:
        successors = functools.partial(leases.successors, reading)
        return search(start(), successors, leases.violated, leases.end)

    assert searched(leases.by_its_file).complete
    assert searched(leases.ignored).broken


def revived(reading: outage.Reading, start: outage.State, **how: bool) -> Found[Any]:
    """Search what follows where a command starts stopped members while hosts are off."""
    steps = functools.partial(outage.successors, reading, **how)
    return search(start, steps, outage.violated, outage.end)


@pytest.mark.parametrize("start", [outage.in_one_cluster(), outage.across_clusters()._replace(faults=1)])
def test_no_start_of_a_stopped_member_makes_a_block_again(start: outage.State) -> None:
    found = revived(outage.whole, start)
    assert found.complete, found.trace


@pytest.mark.parametrize("condition", outage.LEFT_OUT)
def test_every_condition_for_the_start_of_a_stopped_member_is_needed(condition: str) -> None:
    start = outage.across_clusters() if condition in outage.ACROSS else outage.in_one_cluster()
    found = revived(outage.LEFT_OUT[condition], start)
    assert found.broken and found.trace[-1].startswith("the command starts"), found.trace


def test_a_machine_from_a_snapshot_that_no_other_host_knows_to_be_old_forks_the_chain() -> None:
    """docs/design/safety.md says so: no software can tell."""
    found = revived(outage.whole, outage.in_one_cluster(), every_snapshot=True)
    assert "!node-3's machine is restored" in found.trace and found.broken, found.trace
