# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host whose clock is minutes ahead or behind changes no decision."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.verification import last_block_of
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.verify import check_stalled_leader
from tests.unit.plugins.plugin_utils.health import test_verify
from tests.unit.plugins.plugin_utils.health.test_health import UNREACHABLE, closing, cluster, findings, member
from tests.unit.plugins.plugin_utils.operations.test_rollback_target import check, voter
from tests.unit.plugins.plugin_utils.run.test_reference import hosts_with
from tests.unit.plugins.typed_facts import complete_statuses

SKEWED = pytest.mark.parametrize("offset_s", [-300, 0, 300], ids=["behind", "right", "ahead"])


@SKEWED
def test_a_member_that_lags_is_reported(offset_s: int) -> None:
    lagging = member("node-3", height=400, age_s=120, read_at=1000 + offset_s, reference_index=526)
    assert findings(closing({**cluster(reference_index=526), "node-3": lagging})) == [("follower-lags", "node-3")]


@SKEWED
def test_a_member_that_was_only_read_first_is_in_sync(offset_s: int) -> None:
    first = member("node-3", height=500, age_s=20.4, read_at=980 + offset_s, reference_index=506, raft_index=506)
    assert findings(closing({**cluster(reference_index=526), "node-3": first})) == []


@SKEWED
def test_followers_show_that_an_unreachable_leader_produces_blocks(offset_s: int) -> None:
    results = {**cluster(read_at=1000 + offset_s), "node-1": UNREACHABLE}
    for name in ("node-2", "node-3"):
        results[name]["earlier"] = {"height": 519}
    assert closing(results)["health"]["state"] == "degraded"


@SKEWED
def test_a_follower_that_catches_up_shows_no_producer(offset_s: int) -> None:
    results = {**cluster(age_s=100, read_at=1000 + offset_s), "node-1": UNREACHABLE}
    results["node-3"]["earlier"] = {"height": 400}
    assert closing(results)["health"]["state"] == "down"


@SKEWED
def test_verify_finds_a_leader_without_new_blocks(offset_s: int) -> None:
    leader = test_verify.member(1)
    leader["read_at"] += 60 + offset_s
    earlier: t.Any = complete_statuses({"node-1": {**leader, "read_at": leader["read_at"] - 60}})
    assert [each.id for each in check_stalled_leader(test_verify.chain({"node-1": leader}), earlier, 1)] == ["no-block"]


def at(height: int, block_s: float, read_at: float, **more: t.Any) -> dict[str, t.Any]:
    return voter(height, read_at=read_at, headers={str(height): {"time_ns": int(block_s * 1e9)}}, **more)


@SKEWED
@pytest.mark.parametrize(("age_s", "is_planned"), [(1, True), (100, False)])
def test_a_rollback_knows_whether_the_chain_has_stopped(offset_s: int, age_s: int, is_planned: bool) -> None:
    readings = {name: at(20, 1000, 1000 + age_s, leader=name == "node-1") for name in ("node-1", "node-2")}
    readings["node-3"] = at(20, 1000, 1000 + age_s + offset_s, leader=False)
    assert check(hosts_with(3), readings)[1]["is_planned"] is is_planned


@SKEWED
def test_a_forced_rollback_notices_the_blocks_of_another_signer(offset_s: int, monkeypatch: pytest.MonkeyPatch) -> None:
    earlier = complete_statuses({"node-1": at(20, 1000, 1000 + offset_s, leader=False)})
    results = "ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.results.TaskResults"
    monkeypatch.setattr(f"{results}.earlier_statuses", lambda _self, _variable: earlier)
    readings = {"node-1": at(21, 1001, 1001 + offset_s, leader=False)}
    refusal, _decision = check(hosts_with(3, node_2=None, node_3=None), readings, evnode_rollback_trust="node-1")
    assert "New blocks arrive on node-1" in refusal


def test_the_last_handover_does_not_depend_on_the_clocks_of_its_controllers() -> None:
    latest: t.Any = {"outcome": "committed", "run": "20270105T120000Z", "n": 90, "hash": "new"}
    missed: t.Any = {"outcome": "committed", "run": "20270105T120500Z", "n": 10, "hash": "old"}
    assert last_block_of({"node-2": latest, "node-3": latest, "node-4": missed}, "node-1")["n"] == 90
    assert last_block_of({"node-2": latest, "node-4": missed}, "node-1")["n"] == 90
