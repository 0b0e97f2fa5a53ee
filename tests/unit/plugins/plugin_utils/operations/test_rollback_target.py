# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback must not start a second signer, nor stop a chain outside its handover.

`lab.model.recovery` explores all states of three members. These are its examples, and the states that it lacks.
"""

from __future__ import annotations

import typing as t

import pytest

from tests.unit.plugins.action.test_decide import run_decision, status
from tests.unit.plugins.plugin_utils.run.test_reference import BLANK, LEFT, ROLLED_BACK, Discovery, hosts_with

SEQUENCER = {"mode": "unmanaged", "membership": {}, "effective": {"node.aggregator": {"value": True}}}
FULL_NODE = {"mode": "follower", "membership": {}}
WITNESS = {**FULL_NODE, "rolled_back_to": "node-1"}


def check(hosts: dict[str, t.Any], readings: dict[str, t.Any], **settings: t.Any) -> tuple[str, dict[str, t.Any]]:
    """Return the refusal of a requested rollback, if any, and the decision."""
    for name in hosts:
        reading = (
            {"status": readings[name], "receipt": {}} if name in readings else {"unreachable": True, "msg": "down"}
        )
        hosts[name] = {**hosts[name], "rollback_status": reading}
    run = Discovery("rollback", hosts, **settings)
    run.variables["rollback_cause"] = "requested"
    decision = run.decide("check_rollback")
    return run.error, decision


def alone(height: int) -> dict[str, t.Any]:
    return status(height, raft=False, raft_index=None, leader=None)


def voter(height: int, **more: t.Any) -> dict[str, t.Any]:
    return status(height, **{"mode": "raft", "logged_height": height, **more})


@pytest.mark.parametrize("setting", ["evnode_rollback_to", "evnode_rollback_trust"])
@pytest.mark.parametrize("cluster", [0, 1], ids=["restored", "rolled back"])
def test_a_single_sequencer_forbids_a_rollback_to_a_stale_member(setting: str, cluster: int) -> None:
    hosts = hosts_with(3, node_1={**SEQUENCER, "cluster": cluster}, node_2=FULL_NODE)
    readings = {"node-1": alone(20), "node-2": alone(20), "node-3": voter(20, logged_height=10)}
    assert "could fork the chain" in check(hosts, readings, **{setting: "node-3"})[0]


@pytest.mark.parametrize("named", [{}, {"evnode_rollback_to": "node-3", "evnode_rollback_lost": "node-1"}])
@pytest.mark.parametrize("witness", [WITNESS, {**FULL_NODE, "rolled_back_as": "node-2"}, FULL_NODE])
def test_a_missed_rollback_counts_even_if_its_target_is_down(named: dict[str, str], witness: dict[str, t.Any]) -> None:
    readings = {"node-2": alone(20), "node-3": voter(20, logged_height=10)}
    refusal, _decision = check(hosts_with(3, node_1=None, node_2=witness), readings, **named)
    assert "Bring node-1 back" in refusal and "ansible-playbook" not in refusal


def test_a_target_that_the_quorum_needs_does_not_leave_the_cluster_to_catch_up() -> None:
    readings = {"node-2": voter(40, leader=True), "node-3": voter(20, logged_height=40)}
    lost = {"evnode_rollback_lost": "node-1"}
    refusal, _decision = check(hosts_with(3, node_1=None), readings, evnode_rollback_to="node-3", **lost)
    assert refusal.endswith("-e evnode_rollback_to=node-2 -e evnode_rollback_lost=node-1")
    _refusal, forced = check(hosts_with(3, node_1=None), readings, evnode_rollback_trust="node-3", **lost)
    assert not forced["behind"] and "It lacks blocks 21 to 40" in forced["heights_at_risk"]


@pytest.mark.parametrize("size", [3, 5])
def test_a_forced_rollback_can_be_repeated_after_an_interrupted_catch_up(size: int) -> None:
    hosts = hosts_with(size, node_1=FULL_NODE, node_2=None)
    readings = {**{name: voter(20) for name in hosts if name != "node-2"}, "node-1": alone(18)}
    assert not check(hosts, readings, evnode_rollback_trust="node-1")[0]


def test_blocks_beyond_every_raft_log_show_an_absent_single_sequencer() -> None:
    hosts = hosts_with(3, node_2={**FULL_NODE, "rejoins_after": "rebuild"}, node_3=None)
    readings = {"node-1": voter(20), "node-2": alone(30)}
    assert "#single-sequencer-lost" in check(hosts, readings, evnode_rollback_lost="node-3")[0]


def test_a_blank_host_counts_like_a_lost_one() -> None:
    """Together they are a quorum, so the survivor may lack blocks."""
    hosts, readings = (
        hosts_with(3, node_2=BLANK, node_3=None),
        {"node-1": voter(20, read_at=600), "node-2": {"mode": "absent"}},
    )
    assert "#quorum-lost" in check(hosts, readings, evnode_rollback_lost="node-3")[0]


@pytest.mark.parametrize(("voters", "is_refused"), [(["node-2", "node-3"], True), (["node-2"], False)])
def test_a_quorum_that_still_runs_overrules_a_forced_rollback(voters: list[str], is_refused: bool) -> None:
    hosts = hosts_with(3, node_2=None, node_3=None)
    refusal, _decision = check(hosts, {"node-1": voter(20, voters=voters)}, evnode_rollback_trust="node-1")
    assert ("still respond on their Raft port" in refusal, bool(refusal)) == (is_refused, is_refused)


@pytest.mark.parametrize(("size", "text"), [(1, None), (2, "as a full node."), (3, "as full nodes.")])
def test_the_steps_name_only_members_that_take_part(size: int, text: str | None) -> None:
    readings = {f"node-{number}": voter(20) for number in range(1, size + 1)}
    hosts = hosts_with(3, **{f"node_{number}": None for number in range(size + 1, 4)})
    steps = check(hosts, readings, evnode_rollback_trust="node-1")[1]["steps"]
    assert [step.endswith(text) for step in steps[1:]] == [True] * bool(text)


@pytest.mark.parametrize(
    "changes",
    [{"node_2": {**LEFT, "rolled_back_to": "node-4"}}, {"node_3": BLANK}],
    ids=["two recorded targets", "wiped since"],
)
def test_the_records_name_no_sequencer_that_is_in_doubt(changes: dict[str, t.Any]) -> None:
    assert Discovery("repair", hosts_with(**{**ROLLED_BACK, **changes})).reference["kind"] == "inventory"


@pytest.mark.parametrize(
    ("synced", "profile", "rejoin"),
    [
        ({}, {}, None),
        ({"failed": True, "msg": "did not sync"}, {}, ["node-1"]),
        ({"unreachable": True, "msg": "down"}, {}, ["node-1"]),
        ({"failed": True, "msg": "did not sync"}, {"lost_address": "10.0.9.9"}, []),
    ],
)
def test_a_member_rejoins_after_a_failed_catch_up_if_it_can(synced: t.Any, profile: t.Any, rejoin: t.Any) -> None:
    hosts = hosts_with(3, node_1=profile)
    hosts["node-1"].update(rollback_following={"changed": True}, rollback_synced={"changed": False, **synced})
    decision = run_decision("evaluate_catch_up", hosts, rollback_check={"behind": ["node-1"]})
    assert (bool(decision["sentence"]), decision["rejoin"]) == (rejoin is not None, rejoin or [])
