# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA checks of preflight and of a running chain: one finding for each cause."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._da.da_config import read_da_settings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_client import DaSettings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import Status
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import node_yaml
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import OK, Finding, merge_equal
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.da import check_da_health, check_node
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.da import check_da
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.addresses import host_and_port
from tests.unit.plugins.typed_facts import complete, complete_statuses, make_evidence

NAMES = ["node-1", "node-2", "node-3"]
ACCESS = {
    "node": "da:26658", "result": "ok", "reason": "", "has_token": True, "network": "mocha-4", "account": "celestia1a",
    "payer": "celestia1a", "balance": 10**6, "signers": [],
}  # fmt: skip
SERVED = {"start_height": 40, "start_served": True, "websocket": True}
PROGRESS = {
    "height": 1000, "submitted": 995, "included": 990, "submit_lag_s": 4.0, "include_lag_s": 4.0, "first_da_height": 50,
    "included_da_height": 700,
}  # fmt: skip


def preflight(changes: t.Mapping[str, t.Mapping[str, object]], ports: t.Any = None, **options: t.Any) -> list[Finding]:
    """Return the findings, with these changes to the probe result of each member or of ``all``."""
    readings: t.Any = {
        name: {"access": {**ACCESS, **SERVED, **changes.get("all", {}), **changes.get(name, {})}} for name in NAMES
    }
    readings["node-1"]["progress"] = PROGRESS
    settings: t.Any = {"state": "single", "joining": NAMES[1:], "seed": "follow", **options}
    hosts: t.Any = {name: {"addresses": []} for name in NAMES}
    evidence = make_evidence(
        {"da_start_height": 0}, hosts, [], NAMES[:1], NAMES[1:], {}, ports or {}, settings, da=readings
    )
    return [verdict for verdict in merge_equal(check_da(evidence)) if verdict.severity != OK]


def summary(verdicts: list[Finding]) -> list[tuple[str, str, str]]:
    return [(verdict.id, verdict.severity, verdict.member) for verdict in verdicts if verdict.severity != OK]


def test_members_with_access_have_no_finding() -> None:
    assert preflight({}) == []


@pytest.mark.parametrize(
    ("change", "identity", "severity"),
    [
        ({"result": "token rejected", "reason": "HTTP 401"}, "da-token-rejected", "block"),
        ({"result": "read-only"}, "da-read-only", "block"),
        ({"result": "unfunded"}, "da-unfunded", "block"),
        ({"result": "cannot submit"}, "da-cannot-submit", "block"),
        ({"result": "unreachable", "reason": "certificate verify failed"}, "da-unreachable", "block"),
        ({"network": "celestia", "result": "unfunded", "start_served": False}, "da-network-differs", "block"),
        ({"start_served": False}, "da-start-height", "block"),
        ({"start_height": 51}, "da-start-late", "warn"),
        ({"websocket": False}, "da-no-websocket", "warn"),
        ({"result": "unchecked"}, "da-unchecked", "warn"),
        ({"signers": ["celestia1a"], "account": "celestia1b"}, "da-unchecked", "warn"),
    ],
)
def test_each_cause_gives_one_finding(change: dict[str, object], identity: str, severity: str) -> None:
    assert summary(preflight({"node-2": change})) == [(identity, severity, "node-2")]


@pytest.mark.parametrize(
    ("members", "network", "warned"),
    [(NAMES, "", []), (["node-2"], "", ["node-2"]), (NAMES, None, NAMES), (NAMES, "mocha-4", NAMES)],
    ids=["the chain uses local-da", "one member does", "no DA node at that address", "Celestia hides its account"],
)
def test_a_da_node_without_accounts_is_a_warning_unless_the_chain_uses_one(
    members: list[str], network: str | None, warned: list[str]
) -> None:
    access = {"node": "da:7980", "result": "unchecked", "reason": "method not found"}
    access |= {} if network is None else {"network": network}
    readings: t.Any = {name: {"access": access if name in members else ACCESS} for name in NAMES}
    hosts: t.Any = {name: {"addresses": []} for name in NAMES}
    evidence = make_evidence({}, hosts, [], NAMES[:1], NAMES[1:], {}, {}, {"state": "single"}, da=readings)
    assert summary(list(check_da(evidence))) == [("da-unchecked", "warn", name) for name in warned]


def test_a_closed_port_is_left_to_the_network_check() -> None:
    assert preflight({"node-2": {"result": "unreachable"}}, {"node-2": [{"peer": "DA", "state": "refused"}]}) == []


def test_a_node_that_the_probe_cannot_reach_from_the_sequencer_either_is_a_warning() -> None:
    assert summary(preflight({"all": {"result": "unreachable"}})) == [("da-unreachable", "warn", ", ".join(NAMES))]


def test_in_a_cluster_only_a_new_member_is_refused() -> None:
    findings = preflight({"all": {"result": "unfunded"}}, state="replace", joining=["node-3"])
    assert summary(findings) == [("da-unfunded", "warn", "node-1, node-2"), ("da-unfunded", "block", "node-3")]


@pytest.mark.parametrize(
    ("tail", "seed", "remedy"),
    [
        (1, "follow", "set da.start_height: 50 in evnode_config_overrides, the DA height"),
        (600, "follow", "set da.start_height: 700 in evnode_config_overrides, and set evnode_seed: copy"),
        (600, "copy", "set da.start_height: 700 in evnode_config_overrides, to continue"),
        (701, "copy", "use a DA node that serves"),
    ],
)
def test_an_unserved_start_height_has_one_remedy_for_all_members(tail: int, seed: str, remedy: str) -> None:
    (finding,) = preflight({"all": {"start_height": 0, "start_served": False, "tail": tail}}, seed=seed)
    assert finding.member == ", ".join(NAMES) and finding.remedy.startswith(remedy)


def test_the_start_height_of_a_copy_is_too_late_for_members_that_follow() -> None:
    assert preflight({"all": {"start_height": 700}}, seed="copy") == []
    assert summary(preflight({"all": {"start_height": 700}})) == [("da-start-late", "warn", "node-2, node-3")]


@pytest.mark.parametrize(("start_height", "remedies"), [(0, []), (40, ["remove da.start_height"])])
def test_a_member_with_an_included_height_needs_no_start_height(start_height: int, remedies: list[str]) -> None:
    findings = preflight({"node-1": {"start_height": start_height, "start_served": False}}, state="cluster", joining=[])
    assert [finding.remedy[:22] for finding in findings] == remedies


@pytest.mark.parametrize(("address", "port"), [("ws://da", 80), ("wss://da/key", 443), (" https://da ", 443)])
def test_every_scheme_of_ev_node_has_a_default_port(address: str, port: int) -> None:
    assert host_and_port(address) == ("da", port)


def health(changes: t.Mapping[str, t.Mapping[str, object]], settings: t.Any = None) -> list[Finding]:
    statuses: t.Any = {
        name: {
            "height": 1000,
            "raft": True,
            "leader": name == "node-1",
            "da": {**PROGRESS, "access": ACCESS, **changes.get("all", {}), **changes.get(name, {})},
        }
        for name in NAMES
    }
    return [
        verdict for verdict in check_da_health(complete_statuses(statuses), settings or {}) if verdict.severity != OK
    ]


STALLED = {"submitted": 700, "included": 700, "submit_lag_s": 299.0, "include_lag_s": 0.0}
REJECTED = {"access": {**ACCESS, "result": "token rejected", "reason": "HTTP 401"}}


def test_a_chain_that_is_published_has_no_finding() -> None:
    assert health({}) == []
    assert health({"all": {"access": {**ACCESS, "result": "unchecked"}}}) == []


def test_stalled_publishing_is_reported_for_the_leader_only() -> None:
    (finding,) = health({"all": STALLED})
    assert (finding.id, finding.member) == ("da-not-publishing", "node-1")
    assert "Blocks 701 to 1000 (5 min) have not been submitted" in finding.message


def test_a_revoked_token_is_the_one_finding_for_the_stall_that_it_causes() -> None:
    (finding,) = health({"all": STALLED, "node-1": REJECTED})
    assert finding.id == "da-token-rejected" and "Blocks 701 to 1000" in finding.message


def test_a_follower_with_a_revoked_token_is_reported_before_it_leads() -> None:
    assert summary(health({"node-3": REJECTED})) == [("da-token-rejected", "warn", "node-3")]


@pytest.mark.parametrize(
    "settings",
    [
        {"da.batching_strategy": "size"},
        {"da.batch_max_delay": "2m"},
        {"da.block_time": "30s"},
        {"da.batch_min_items": 500},
    ],
)
def test_a_node_that_is_configured_to_wait_is_not_stalled(settings: dict[str, object]) -> None:
    assert health({"all": STALLED}, settings) == []


@pytest.mark.parametrize("lag_s", [900.0, None])
def test_a_frozen_included_height_is_reported_for_that_member(lag_s: float | None) -> None:
    (finding,) = health({"node-2": {"included": 90, "include_lag_s": lag_s}})
    assert (finding.id, finding.member) == ("da-included-behind", "node-2")
    assert finding.remedy.startswith(f"run {typed_command('restart')} -e evnode_repair_da=true")
    assert not health({"node-2": {"included": 90, "include_lag_s": lag_s, "is_advancing": True}})


@pytest.mark.parametrize(("is_producer", "expected"), [(True, ["da-not-publishing"]), (False, [])])
def test_outside_a_cluster_only_the_single_sequencer_has_to_publish(is_producer: bool, expected: list[str]) -> None:
    status: t.Any = {"height": 1000, "raft": False, "da": {**PROGRESS, **STALLED}}
    assert [
        verdict.id
        for verdict in check_node("node-1", complete(Status, status), {}, is_producer=is_producer, repairs_itself=False)
    ] == expected


def test_heights_that_cannot_be_read_are_not_a_success() -> None:
    statuses: t.Any = {"node-1": {"height": 1000, "raft": True, "da": None, "reasons": {"da": "timeout"}}}
    assert summary(check_da_health(complete_statuses(statuses), {})) == [("da-unread", "warn", "node-1")]


@pytest.mark.parametrize("token", ["eyJ.e-_J.x", 'a "b" \\ #c: ü', "null", "123", "", None, "x" * 5000])
@pytest.mark.parametrize("signers", [[], ["celestia1a", "celestia1b"], "celestia1a,celestia1b"])
def test_a_member_reads_the_settings_that_the_controller_wrote(tmp_path: Path, token: str, signers: object) -> None:
    settings = {
        "da.address": "wss://[::1]:443/key?a=b",
        "da.signing_addresses": signers,
        "da.auth_token": token,
        "da.submit_options": '{"fee_granter_address": "celestia1c"}',
        "rpc.address": "127.0.0.1:7331",
    }
    (tmp_path / "chain" / "raft").mkdir(parents=True)
    text = node_yaml.dump(node_yaml.with_settings({}, settings))
    (tmp_path / "chain" / "raft" / "evnode.yaml").write_text(text, encoding="utf-8")
    assert read_da_settings("chain", TrustedPath(str(tmp_path))) == DaSettings.from_node_settings(settings)


def test_a_request_size_limit_is_one_warning() -> None:
    findings = preflight({"all": {"large_request_status": 413}, "node-1": {"large_request_status": 200}})
    assert summary(findings) == [("da-request-size", "warn", "node-2, node-3")]
    assert "client_max_body_size 16m;" in findings[0].remedy and "can freeze" in findings[0].message


@pytest.mark.parametrize("is_sent", [True, False])
def test_a_rejected_user_name_points_to_the_polling_setting(is_sent: bool) -> None:
    (finding,) = preflight({"all": {"result": "token rejected", "has_token": False, "sends_polling_user": is_sent}})
    assert ("evnode_da_polling: false" in finding.remedy) is is_sent
