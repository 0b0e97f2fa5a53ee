# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA layer in the health of the chain."""

from __future__ import annotations

import pytest

from tests.unit.plugins.plugin_utils.health.test_health import closing, cluster, findings, member, single

PUBLISHED = {"height": 520, "submitted": 514, "included": 508, "submit_lag_s": 5.0, "include_lag_s": 5.0}
STALLED = {**PUBLISHED, "submitted": 100, "included": 100, "submit_lag_s": 419.0, "include_lag_s": 0.0}
CAN_PUBLISH = {**PUBLISHED, "access": {"result": "ok"}}


def test_status_shows_the_access_and_the_heights_of_each_member() -> None:
    result = closing(cluster(da=CAN_PUBLISH))
    assert result["health"]["state"] == "healthy"
    assert {"member  da access  da submitted  da included", "node-2  ok         514           508"} <= set(
        result["status_table"]
    )


def test_a_follower_with_a_revoked_token_degrades_the_cluster() -> None:
    access = {"result": "token rejected", "node": "da:26658", "reason": "HTTP 401", "has_token": True}
    result = closing({**cluster(da=CAN_PUBLISH), "node-3": member("node-3", da={**PUBLISHED, "access": access})})
    assert (result["health"]["state"], findings(result)) == ("degraded", [("da-token-rejected", "node-3")])
    assert "The DA node at da:26658 rejects da.auth_token (HTTP 401)" in result["lines"][0]


LIMITED = {"evnode_config_overrides": {"node.max_pending_headers_and_data": 50}}
AT_LIMIT = {**STALLED, "submitted": 470, "included": 470}
DOWN = {"result": "unreachable", "node": "da:26658", "reason": "connection refused"}


@pytest.mark.parametrize("access", [DOWN, {"result": "ok", "node": "da:26658"}])
def test_a_pause_at_the_pending_limit_is_one_finding(access: dict[str, str]) -> None:
    result = closing(cluster(age_s=90, da={**AT_LIMIT, "access": access}), settings=LIMITED)
    assert (result["health"]["state"], findings(result)) == ("down", [("production-paused", "node-1")])
    assert "node.max_pending_headers_and_data is 50" in result["lines"][0] and "da:26658" in result["lines"][0]


def test_a_pause_does_not_hide_another_da_node() -> None:
    members = cluster(age_s=90, da={**AT_LIMIT, "access": DOWN})
    members["node-3"] = member("node-3", age_s=90, da={**AT_LIMIT, "access": {**DOWN, "node": "other:1"}})
    assert findings(closing(members, settings=LIMITED))[1:] == [("da-unreachable", "node-3")]


def test_a_leader_below_its_pending_limit_has_not_paused() -> None:
    result = closing(cluster(age_s=90, da={**AT_LIMIT, "submitted": 471}), settings=LIMITED)
    assert findings(result)[0] == ("no-block", "node-1")


def test_a_single_sequencer_that_does_not_publish_is_degraded() -> None:
    assert findings(closing(single(da=STALLED), "rollback")) == [("da-not-publishing", "node-1")]


def test_the_limit_follows_the_batch_delay_in_the_inventory() -> None:
    settings = {"evnode_config_overrides": {"da.batch_max_delay": "5m"}}
    assert ("da-not-publishing", "node-1") not in findings(closing(cluster(da=STALLED), settings=settings))


def test_a_start_height_that_is_no_longer_needed_is_a_notice() -> None:
    settings = {"evnode_config_overrides": {"da.start_height": 700}}
    result = closing(cluster(da=CAN_PUBLISH), settings=settings)
    assert (result["health"]["state"], findings(result)) == ("healthy", [("da-start-height-set", None)])
    assert findings(closing(cluster(da={**CAN_PUBLISH, "included": 0}), settings=settings)) == []


def test_without_block_times_the_limit_follows_the_block_time() -> None:
    settings = {"evnode_config_overrides": {"node.block_time": "100ms"}}
    for pending, expected in ((6000, []), (6001, [("da-not-publishing", "node-1")])):
        da = {**STALLED, "height": 100 + pending, "submit_lag_s": None}
        assert findings(closing(cluster(da=da), settings=settings)) == expected


def test_a_frozen_height_degrades_only_a_member_that_prunes_blocks() -> None:
    members = {**cluster(da=CAN_PUBLISH), "node-3": member("node-3", da={**CAN_PUBLISH, "include_lag_s": 500.0})}
    for mode, state in (("disabled", "healthy"), ("metadata", "healthy"), ("all", "degraded")):
        result = closing(members, settings={"evnode_config_overrides": {"pruning.pruning_mode": mode}})
        assert (result["health"]["state"], findings(result)) == (state, [("da-included-behind", "node-3")])


@pytest.mark.parametrize(
    ("settings", "lag_s", "asks_for_repair"),
    [
        ({"evnode_self_repair": True}, 240.0, False),
        ({"evnode_self_repair": True}, 600.0, True),
        ({"evnode_self_repair": True, "evnode_da_polling": False}, 240.0, True),
        ({"evnode_self_repair": False}, 240.0, True),
    ],
)
def test_the_operator_is_not_asked_for_what_self_repair_is_about_to_do(settings, lag_s, asks_for_repair) -> None:
    members = {**cluster(da=CAN_PUBLISH), "node-3": member("node-3", da={**CAN_PUBLISH, "include_lag_s": lag_s})}
    reasons = closing(members, settings=settings)["health"]["reasons"]
    (remedy,) = [reason["remedy"] for reason in reasons if reason["id"] == "da-included-behind"]
    assert ("evnode_repair_da=true" in remedy, "self-repair restarts" in remedy) == (
        asks_for_repair,
        not asks_for_repair,
    )


@pytest.mark.parametrize("lag_s", [5.0, 700.0])
def test_a_da_node_that_has_lost_its_history_is_one_finding_without_a_restart(lag_s):
    lost = {**CAN_PUBLISH, "include_lag_s": lag_s, "lost_history": "is at DA height 3"}
    result = closing({**cluster(da=CAN_PUBLISH), "node-3": member("node-3", da=lost)})
    assert (result["health"]["state"], findings(result)) == ("degraded", [("da-history-lost", "node-3")])
    assert "Its DA node is at DA height 3." in result["lines"][0] and "ansible-playbook" not in result["lines"][1]
