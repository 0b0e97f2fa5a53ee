# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Full nodes that depend on one member, and a chain without an address for clients."""

from __future__ import annotations

import pytest

from tests.unit.plugins.plugin_utils.health.test_health import closing, cluster, findings, member, single, stopped

GATEWAY = "172.17.0.1"
LONE = ("full-node-one-peer", None)


def table(number, node=(), execution=()):
    return {"addresses": [f"10.0.0.{number}", GATEWAY], "node": list(node), "execution": list(execution)}


def remote(address):
    return {"name": address, "is_container": False, "addresses": []}


def container(*addresses):
    return {"name": "rpc", "is_container": True, "addresses": addresses}


def status(*peers, **others):
    """``peers``: those of each member's execution client."""
    tables = {f"node-{number}": table(number, execution=each) for number, each in enumerate(peers, 1)}
    results = {name: member(name, p2p_peers=each) for name, each in tables.items()}
    return closing({**results, **others}, settings={"evnode_fail_on_degraded": True})


@pytest.mark.parametrize(
    ("peers", "named"),
    [
        (([remote("10.9.0.1")], [], []), "10.9.0.1 (peer: node-1)"),
        (([], [], [container(GATEWAY)]), "container rpc on node-3 (peer: node-3)"),
        (([remote("10.0.0.3")], [], [container("10.0.0.1")]), "container rpc on node-3 (peer: node-1)"),
        (([], [], [container(GATEWAY, "10.0.0.3")]), "container rpc on node-3 (peer: node-3)"),
    ],
)
def test_a_full_node_with_one_member_is_a_notice(peers, named):
    result = status(*peers)
    assert (findings(result), result["health"]["state"], result["failure"]) == ([LONE], "healthy", "")
    assert result["lines"][0].endswith(f": {named}.")
    assert result["lines"][1].count("/tcp/7676/p2p/") == 3


@pytest.mark.parametrize(
    "peers",
    [
        ([remote("10.9.0.1")], [remote("10.9.0.1")], []),
        ([remote("10.0.0.2")], [remote("10.0.0.1")], []),
        ([container(GATEWAY, "10.0.0.2")], [], []),
        ([container("192.0.2.1")], [], []),
    ],
)
def test_other_connections_are_not_reported(peers):
    assert findings(status(*peers)) == []


def test_the_only_running_member_cannot_tell():
    down = {name: stopped(name) for name in ("node-2", "node-3")}
    assert LONE not in findings(status([remote("10.9.0.1")], **down))


def test_many_full_nodes_fill_one_line():
    assert status([remote(f"10.9.0.{each}") for each in range(50)], [], [])["lines"][0].endswith(", and 40 more.")


def test_connections_that_cannot_be_read_are_reported():
    result = closing({**cluster(), "node-2": member("node-2", reasons={"p2p_peers": "no /proc"})})
    assert (findings(result), result["health"]["state"]) == ([("full-node-peers-unread", None)], "healthy")


@pytest.mark.parametrize(("tag", "is_shown"), [("plan", True), ("status", False), ("remove", False)])
def test_a_single_sequencer_has_the_notices_only_in_its_plan(tag, is_shown):
    clients = {"proxy": None, "peers": None, "loopback_ports": [8547]}
    results = single(p2p_peers=table(1, [container(GATEWAY)]), clients=clients)
    chain = {"state": "single", "sequencer": {"execution": {"eth_url": "http://127.0.0.1:8547"}}}
    result = closing(results, tag, discovery_chain=chain)
    assert findings(result) == ([("no-client-address", None), LONE] if is_shown else [])
    assert ("'evnode_rpc_port: 8080'" in " ".join(result["lines"])) is is_shown


@pytest.mark.parametrize(("phase", "ending"), [("adopted", "--tags adopt"), ("returned", "evnode_adopt_undo=true")])
def test_a_peer_that_has_not_reconnected_degrades_the_run(phase, ending):
    missing = [{"name": "rpc", "is_container": True, "of": "execution client"}]
    result = closing(single(), "adopt", {"adopt_connected": {"phase": phase, "missing_peers": missing}})
    warning, remedy, health = result["lines"]
    assert "container rpc (peer of the execution client)" in warning and remedy.endswith(ending)
    assert health.endswith("Reason: peer-missing (node-1).")


def test_the_first_step_after_a_migration_opens_a_port_for_clients():
    results = cluster(clients={"proxy": None, "peers": None, "loopback_ports": [8547]})
    chain = {"state": "single", "sequencer": {"db_path": "/data", "execution": {"eth_url": "http://127.0.0.1:8547"}}}
    result = closing(results, "all", discovery_chain=chain, raft_bootstrap_outcome={"verdict": "healthy", "short": ""})
    assert result["next_steps"][0].startswith("No member serves") and "Then run " in result["next_steps"][0]
