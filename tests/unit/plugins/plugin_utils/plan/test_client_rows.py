# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan of an EVM chain says about the execution clients."""

from __future__ import annotations

import typing as t

import pytest

from tests.unit.plugins.action.test_decide import PROFILE, chain_of, discovered_hosts, run_decision

EXECUTION = {"eth_url": "http://127.0.0.1:8545", "engine_url": "http://127.0.0.1:8551"}
RETH = {"unit": "ev-reth", "is_managed": False, "flags": {}}
FORCED = {"effective": {"da.forced_inclusion_namespace": {"value": "forced", "origin": "yaml"}}}


def plan_text(reth: t.Any = RETH, profile: t.Any = None, **settings: t.Any) -> str:
    sequencer = {**PROFILE, "execution": EXECUTION, **(profile or {})}
    hosts = discovered_hosts(node_1=sequencer, node_2={"mode": "absent"}, node_3={"mode": "absent"})
    hosts = {name: {**own, **settings} for name, own in hosts.items()}
    peer = {"enode": f"enode://{'a' * 128}@10.0.0.1:30404", "is_trusted_only": False, "advice": None}
    hosts["node-1"]["preflight_host"] = {"host": {"reth": reth}}
    hosts["node-1"]["clients_read"] = {"host": {"peer": {**peer, "is_managed": False}, "enodes": {}}}
    result = run_decision("plan_run", hosts, **chain_of(hosts))
    return " ".join(" ".join(result["text"]).split())


def test_the_ports_to_open_include_the_real_port_of_peered_clients() -> None:
    assert "30404 (execution client P2P)" in plan_text()
    assert "30404" not in plan_text(evnode_execution_peering=False)


@pytest.mark.parametrize(
    ("case", "is_suggested"),
    [
        ({}, True),
        ({"reth": {**RETH, "is_managed": True}, "evnode_execution_peering": False}, True),
        ({"reth": {**RETH, "is_managed": True}}, False),
        ({"reth": None}, False),
        ({"evnode_self_repair": False}, False),
        ({"evnode_execution_service": "ev-reth"}, False),
        ({"profile": FORCED}, False),
    ],
)
def test_the_clients_unit_is_suggested_if_self_repair_needs_it(case: dict[str, t.Any], is_suggested: bool) -> None:
    text = plan_text(**{"evnode_self_repair": True, **case})
    assert ("set evnode_execution_service: ev-reth" in text) == is_suggested
