# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback leaves the single sequencer with a DA-included height that advances."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.da import repair_start_heights
from tests.unit.plugins.action.test_decide import members, read_twice, run_decision

CHAIN = {"joining": [], "state": "cluster", "membership_differences": []}


def decide(about, leader, frozen=(), down=(), **chain):
    hosts = {}
    for name in {"node-1", "node-2", "node-3"} - set(down):
        hosts[name] = read_twice(leader=name == leader)
        da = {"include_lag_s": 40 if name in frozen else 2, "included_da_height": 77, "first_da_height": 3}
        hosts[name]["verification_reference"]["status"]["da"] = da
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
    assert cause in message and "omit evnode_repair_da" in message


def test_the_rollback_starts_only_after_a_successful_repair():
    assert decide("require_repaired", "node-1", frozen=["node-2"])["leader"] == "node-1"
    assert "still behind" in decide("require_repaired", "node-1", frozen=["node-1"])["msg"]
    assert "did not become the leader" in decide("require_repaired", "node-2")["msg"]


@pytest.mark.parametrize(
    ("da", "expected"),
    [({"included_da_height": 10}, 3), ({"included_da_height": None}, 3), ({"start_height": 80}, 80)],
    ids=["near the first block", "nothing included", "recorded on the host"],
)
def test_the_start_height_of_a_repair(da, expected):
    assert repair_start_heights({"node-1": {"da": {"included_da_height": 77, "first_da_height": 3, **da}}}) == {
        "node-1": expected
    }
