# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback leaves the single sequencer with a DA-included height that advances."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.da import repair_start_heights
from tests.unit.plugins.action.test_decide import (
    NAMES,
    RAFT,
    chain_of,
    discovered_hosts,
    members,
    read_twice,
    run_decision,
    status,
)

CHAIN = {"joining": [], "state": "cluster", "membership_differences": []}


def decide(about, leader, frozen=(), down=(), variables=None, **chain):
    hosts = {}
    for name in {"node-1", "node-2", "node-3"} - set(down):
        hosts[name] = read_twice(leader=name == leader) | {"verification_da": {"hanging": ""}} | (variables or {})
        da = {"include_lag_s": 40 if name in frozen else 2, "included_da_height": 77, "first_da_height": 3}
        hosts[name]["verification_reference"]["status"]["da"] = da | {"included": 9}
    return run_decision(about, hosts, discovery_chain={**CHAIN, **chain})


@pytest.mark.parametrize(
    ("leader", "frozen", "down", "transfers"),
    [
        ("node-2", [], [], True),
        ("node-1", [], [], False),
        ("node-2", ["node-1"], [], False),
        ("node-2", [], ["node-3"], False),
    ],
)
def test_leadership_moves_only_if_that_is_safe_and_helps(leader, frozen, down, transfers):
    result = decide("plan_transfer_before_rollback", leader, frozen, down)
    assert (result.get("msg"), result.get("successor")) == (None, "node-1" if transfers else None)


@pytest.mark.parametrize(
    ("size", "lost", "others", "transfers"),
    [(4, 1, 0, True), (5, 2, 0, True), (3, 2, 0, False), (2, 1, 0, False), (3, 0, 1, False)],
)
def test_leadership_moves_without_lost_members_if_the_quorum_can_spare_the_leader(size, lost, others, transfers):
    groups = members(size)
    hosts = {name: read_twice(leader=name == "node-2") for name in groups["evnode_members"]}
    hosts["node-1"]["verification_reference"]["status"]["da"] = {"include_lag_s": 2}
    chain = {
        **CHAIN,
        "missing": [f"lost-{number}" for number in range(lost)],
        "membership_differences": ["."] * (lost + others),
    }
    result = run_decision("plan_transfer_before_rollback", hosts, groups=groups, discovery_chain=chain)
    assert (result.get("msg"), result.get("successor")) == (None, "node-1" if transfers else None)


def test_the_host_is_restarted_only_if_it_lags():
    result = decide("plan_repair_before_rollback", "node-1", frozen=["node-1", "node-2"])
    assert (result["start_height"], result["successor"]) == (57, "node-3")
    assert not decide("plan_repair_before_rollback", "node-2", frozen=["node-2"]).keys() & {"start_height", "msg"}


@pytest.mark.parametrize(
    ("state", "cause"), [({"down": ["node-3"]}, "Not in sync: node-3"), ({"membership_differences": ["x"]}, "pending")]
)
def test_no_repair_in_an_incomplete_cluster(state, cause):
    message = decide("plan_repair_before_rollback", "node-2", frozen=["node-1"], **state)["msg"]
    assert cause in message


@pytest.mark.parametrize(
    ("plan", "frozen", "is_refrozen"),
    [({"included": 5}, ["node-1"], True), ({"included": 9}, ["node-1"], False), ({"included": 5}, ["node-2"], False),
     ({"failed": True, "msg": "Not in sync"}, ["node-1"], False)],
    ids=["later block", "same block", "repaired", "no repair"],
)  # fmt: skip
def test_the_repair_is_repeated_only_after_a_freeze_at_a_later_block(plan, frozen, is_refrozen):
    assert decide("plan_repair_before_rollback", "node-2")["included"] == 9
    result = decide("check_refreeze_before_rollback", "node-1", frozen, variables={"rollback_repair": plan})
    assert result["is_refrozen"] is is_refrozen


def test_no_restart_while_a_da_node_hangs():
    hanging = {"verification_da": {"hanging": "The DA node hangs."}}
    result = decide("plan_repair_before_rollback", "node-2", frozen=["node-1"], variables=hanging)
    assert result["msg"] == "The DA node hangs."


@pytest.mark.parametrize(
    ("leader", "frozen", "results", "cause"),
    [
        ("node-1", ["node-1"], {}, "still behind"),
        ("node-2", [], {}, "did not move to node-1"),
        ("node-2", ["node-1"], {"rollback_repair": {"failed": True, "msg": "Not in sync"}}, "Not in sync"),
        ("node-2", ["node-1"], {"rollback_restarted": {"failed": True, "msg": "It exits"}}, "It exits"),
    ],
)
def test_a_failed_repair_stops_the_rollback_only_on_request(leader, frozen, results, cause):
    (warning,) = decide("evaluate_repair_before_rollback", leader, frozen, variables=results)["lines"]
    assert cause in warning and "The rollback continues" in warning
    refusal = decide("evaluate_repair_before_rollback", leader, frozen, variables={**results, "evnode_repair_da": True})
    assert cause in refusal["msg"] and "omit evnode_repair_da" in refusal["msg"]


def test_only_the_target_has_to_be_repaired():
    result = decide("evaluate_repair_before_rollback", "node-1", ["node-2"], variables={"evnode_repair_da": True})
    assert result["lines"] == ["The DA-included height of node-1 is up to date."]


@pytest.mark.parametrize(
    ("mode", "lag_s", "age_s", "trust", "step"),
    [
        ("all", 40, 9, "", "restarts first"),
        ("all", 2, 9, "", None),
        ("disabled", 40, 9, "", None),
        ("all", 40, 60, "", "does not wait for a repair"),
        ("all", 40, 9, "node-1", "does not wait for a repair"),
    ],
    ids=["frozen", "up to date", "does not prune", "outage", "forced"],
)
def test_a_planned_rollback_repairs_a_target_that_prunes(mode, lag_s, age_s, trust, step):
    profile = {**RAFT, "effective": {"pruning.pruning_mode": {"value": mode, "origin": "yaml"}}}
    hosts = discovered_hosts(node_1=profile, node_2=profile, node_3=profile)
    chain = chain_of(hosts)
    for name in NAMES:
        reading = {**status(20, read_at=age_s), "da": {"include_lag_s": lag_s}}
        hosts[name].update(rollback_status={"status": reading}, evnode_rollback_trust=trust)
    check = run_decision("check_rollback", hosts, **chain, rollback_cause="requested")
    assert check["repairs_da"] is (step == "restarts first")
    assert [step in line for line in check["steps"] if "pruning" in line] == ([True] if step else [])


@pytest.mark.parametrize(
    ("da", "expected"),
    [({"included_da_height": 10}, 3), ({"included_da_height": None}, 3), ({"start_height": 80}, 80)],
    ids=["near the first block", "nothing included", "recorded on the host"],
)
def test_the_start_height_of_a_repair(da, expected):
    assert repair_start_heights({"node-1": {"da": {"included_da_height": 77, "first_da_height": 3, **da}}}) == {
        "node-1": expected
    }
