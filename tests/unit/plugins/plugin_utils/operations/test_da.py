# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA decisions of restart, rollback and drill."""

from __future__ import annotations

import typing as t

import pytest

from tests.unit.plugins.action.test_decide import NAMES, PROFILE, discovered_hosts, run_decision
from tests.unit.plugins.plugin_utils.health.test_da import CAN_PUBLISH, PUBLISHED
from tests.unit.plugins.plugin_utils.health.test_health import closing, cluster, member, single

CHAIN = {"discovery_chain": {"sequencer": {}}}
REJECTED = {"result": "token rejected", "node": "da:26658", "reason": "HTTP 401", "has_token": True}


def test_each_member_is_probed_at_its_own_da_node() -> None:
    hosts = discovered_hosts(
        node_1={**PROFILE, "effective": {"da.address": {"value": "wss://shared/key", "origin": "yaml"}}}
    )
    hosts["node-2"] = {"evnode_config_overrides": {"da.address": "http://own:26658"}}
    endpoints = run_decision("describe_chain", hosts)["endpoints"]
    assert [(endpoints[name][0]["address"], endpoints[name][0]["port"]) for name in NAMES[:2]] == [
        ("shared", 443),
        ("own", 26658),
    ]


@pytest.mark.parametrize(
    ("reading", "is_refused"),
    [
        ({"access": REJECTED, "current_access": {"result": "ok"}}, True),
        ({"access": REJECTED, "current_access": REJECTED}, False),
        ({"access": {"result": "unreachable"}, "current_access": {"result": "unreachable"}}, False),
        ({"failed": True, "msg": "timeout"}, False),
    ],
)
def test_a_restart_is_refused_only_if_it_would_break_a_working_token(reading: t.Any, is_refused: bool) -> None:
    result = run_decision("require_da_access", {"node-2": {"verification_da_access": reading}})
    assert ("[da-token-rejected]" in result.get("msg", "")) is is_refused is bool(result.get("failed"))


@pytest.mark.parametrize(
    ("reading", "warning"),
    [
        ({"access": REJECTED}, "After the rollback, blocks will be produced but not published"),
        ({"failed": True, "msg": "timeout"}, "could not be checked: timeout"),
        ({"progress": {**PUBLISHED, "included": 9, "include_lag_s": 500.0}}, "[da-included-behind]"),
        ({"progress": {**PUBLISHED, "included": 9, "include_lag_s": 500.0, "is_advancing": True}}, None),
        ({"access": {"result": "ok"}, "progress": PUBLISHED}, None),
    ],
)
def test_a_rollback_only_warns(reading: t.Any, warning: str | None) -> None:
    result = run_decision("rollback_warnings", {"node-1": {"rollback_da": reading}}, ansible_check_mode=True, **CHAIN)
    assert not result.get("failed")
    assert [warning and warning in line for line in result["lines"]] == ([True] if warning else [])


@pytest.mark.parametrize("is_check_mode", [True, False])
def test_a_rollback_advises_the_repair_only_while_it_can_be_taken(is_check_mode: bool) -> None:
    reading = {"progress": {**PUBLISHED, "included": 9, "include_lag_s": 500.0}}
    hosts = {"node-1": {"rollback_da": reading}}
    lines = run_decision("rollback_warnings", hosts, ansible_check_mode=is_check_mode, **CHAIN)["lines"]
    assert ["evnode_repair_da" in line for line in lines] == [True] * is_check_mode


@pytest.mark.parametrize(
    ("done", "included", "is_reported"), [(False, 510, True), (False, 515, False), (True, 510, False)]
)
def test_a_rollback_ends_with_a_freeze_that_is_too_recent_for_status(
    done: bool, included: int, is_reported: bool
) -> None:
    results = single(da={**PUBLISHED, "height": 520, "submitted": 518, "included": included, "include_lag_s": 8.0})
    waited = {"rollback_included": {"inclusion": {"height": 515, "done": done}}}
    assert ("#frozen-single-sequencer" in " ".join(closing(results, "rollback", waited)["lines"])) is is_reported


def before_drill(results: dict[str, t.Any], overrides: t.Any = None) -> dict[str, t.Any]:
    settings = {"evnode_config_overrides": overrides or {}}
    return run_decision(
        "check_da_before_drill", {name: {"drill_da_status": results[name], **settings} for name in NAMES}, **CHAIN
    )


def test_a_drill_does_not_elect_a_member_that_could_not_publish() -> None:
    assert before_drill(cluster(da=CAN_PUBLISH))["timeout_s"] == 60
    refused = before_drill(
        {**cluster(da=CAN_PUBLISH), "node-3": member("node-3", da={**PUBLISHED, "access": REJECTED})}
    )
    assert refused["failed"] and "node-3  [da-token-rejected]" in refused["msg"]


def test_a_drill_does_not_claim_publishing_that_it_cannot_wait_for() -> None:
    result = before_drill(cluster(da=CAN_PUBLISH), {"da.batching_strategy": "size"})
    assert result["timeout_s"] == 0 and "was not checked" in result["sentence"]


@pytest.mark.parametrize("is_done", [True, False])
def test_a_drill_fails_if_the_new_leader_does_not_publish(is_done: bool) -> None:
    hosts: dict[str, t.Any] = {name: {"drill_submission": {"skipped": True}} for name in NAMES}
    hosts["node-2"] = {"drill_submission": {"submission": {"done": is_done, "height": 90, "submitted": 70}}}
    result = run_decision("require_da_published", hosts, drill_kind="killed", drill_da={"timeout_s": 60})
    failure = "within 60 s after the leader was killed (node-2 has submitted up to block 70 of 90)"
    assert (failure in result.get("msg", "")) is not is_done
