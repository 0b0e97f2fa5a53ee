# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run decides about the execution clients of an EVM chain, and what its plan says about them."""

from __future__ import annotations

import typing as t

import pytest

from tests.unit.plugins.action.test_decide import PROFILE, chain_of, discovered_hosts, preflight, run_decision

EXECUTION = {"eth_url": "http://127.0.0.1:8545", "engine_url": "http://127.0.0.1:8551"}
RETH = {"unit": "ev-reth", "kind": "reth", "engine_port": 8551, "copy_problem": None}
SPLIT = {**RETH, "copy_problem": "ev-reth.service uses --datadir.static-files"}
FORCED = {"effective": {"da.forced_inclusion_namespace": {"value": "forced", "origin": "yaml"}}}
LONG = {"node": {"height": 10_000_000}}
PRUNED = {"node": {"height": 9, "pruned_height": 5}}
UNCOPIED = [
    ({"reth": None}, "its unit was not found on node-1"),
    ({"reth": SPLIT}, "on node-1, ev-reth.service uses --datadir.static-files"),
    ({"third": {"8551": SPLIT}}, "on node-3, ev-reth.service uses --datadir.static-files"),
    ({"third": {"8551": None}}, "its unit was not found on node-3"),
    ({"third": {"8551": {**RETH, "unit": "own"}}}, "but node-3 runs reth as own.service"),
]


def make_hosts(reth: t.Any = RETH, third: t.Any = None, profile: t.Any = None, **settings: t.Any) -> dict[str, t.Any]:
    """``reth``: the sequencer's client. ``third``: who listens on node-3."""
    sequencer = {**PROFILE, "execution": EXECUTION, **(profile or {})}
    hosts = discovered_hosts(node_1=sequencer, node_2={"mode": "absent"}, node_3={"mode": "absent"})
    for name, found, listeners in (("node-1", reth, {}), ("node-2", None, {"22": None}), ("node-3", None, third or {})):
        search = {"found": found, "reason": "it runs in a container", "listeners": listeners}
        hosts[name]["discovery_self"]["execution_client"] = search
        hosts[name].update(settings, preflight_host={"host": {"clock": {}}}, preflight_rtt={"rtt": [], "ports": []})
    peer = {"enode": f"enode://{'a' * 128}@10.0.0.1:30404", "is_trusted_only": False, "advice": None}
    hosts["node-1"]["clients_read"] = {"host": {"peer": {**peer, "is_managed": False}, "enodes": {}}}
    return hosts


def plan(**case: t.Any) -> dict[str, t.Any]:
    hosts = make_hosts(**case)
    return run_decision("plan_run", hosts, **chain_of(hosts))


def plan_text(**case: t.Any) -> str:
    return " ".join(" ".join(plan(**case)["text"]).split())


def test_the_ports_to_open_include_the_real_port_of_peered_clients() -> None:
    assert "30404 (execution client P2P)" in plan_text()
    assert "30404" not in plan_text(evnode_execution_peering=False)


@pytest.mark.parametrize(
    ("case", "units"),
    [
        ({}, "ev-reth.service on node-1, node-2, node-3."),
        ({"evnode_execution_service": "named.service"}, "named.service on node-1, node-2, node-3."),
        ({"third": {"8551": {**RETH, "unit": "own"}}}, "ev-reth.service on node-1, node-2; own.service on node-3."),
        ({"third": {"8551": None}}, "ev-reth.service on node-1, node-2. No unit was found on node-3: it runs in a"),
        ({"reth": None}, "No unit was found on node-1, node-2, node-3"),
    ],
)
def test_the_plan_names_the_unit_of_each_member(case: dict[str, t.Any], units: str) -> None:
    assert f"Execution {units}" in plan_text(evnode_self_repair=False, **case)


@pytest.mark.parametrize(
    ("case", "may_restart"),
    [({}, True), ({"reth": None}, False), ({"evnode_self_repair": False}, False), ({"profile": FORCED}, False)],
)
def test_the_plan_says_whether_self_repair_may_restart_it(case: dict[str, t.Any], may_restart: bool) -> None:
    assert ("Self-repair may restart it" in plan_text(**{"evnode_self_repair": True, **case})) == may_restart


def test_only_a_unit_in_the_inventory_is_part_of_the_fingerprint() -> None:
    found, unknown, named = plan(), plan(reth=None), plan(evnode_execution_service="ev-reth")
    assert found["fingerprint"] == unknown["fingerprint"] != named["fingerprint"]


def choose_seed(**case: t.Any) -> str:
    return str(chain_of(make_hosts(profile=LONG, evnode_seed="auto", **case))["discovery_chain"]["seed"])


def list_pruning_errors(**case: t.Any) -> list[str]:
    verdicts = preflight(make_hosts(profile=PRUNED, **case))["verdicts"]
    return [each["found"] for each in verdicts if (each["id"], each["severity"]) == ("client-history-pruned", "block")]


@pytest.mark.parametrize("case", [{}, {"third": {"8551": RETH}}, {"reth": None, "evnode_execution_service": "named"}])
def test_a_copy_includes_the_clients_data(case: dict[str, t.Any]) -> None:
    assert choose_seed(**case) == "copy"
    assert "New members execute all blocks" not in plan_text(evnode_seed="copy", **case)
    assert list_pruning_errors(**case) == []


@pytest.mark.parametrize(("case", "problem"), UNCOPIED)
def test_otherwise_the_chain_is_replayed_or_refused_if_it_is_pruned(case: dict[str, t.Any], problem: str) -> None:
    assert choose_seed(**case) == "follow"
    text = plan_text(evnode_seed="copy", **case)
    assert problem in text.partition("New members execute all blocks")[2]
    (error,) = list_pruning_errors(**case)
    assert problem in error
