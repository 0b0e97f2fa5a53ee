# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which ports a member opens and probes."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight import probed_ports
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run

NAMES = ["node-1", "node-2", "node-3"]
MEMBERS = [{"name": name, "address": f"127.0.0.{name[-1]}"} for name in NAMES]
CLUSTER = {"port": 5001, "handover_port": 5002, "members": MEMBERS}
CHAIN = {
    "state": "single", "cluster": CLUSTER, "old": None, "sequencer": {"ports": {"p2p": 7676, "rpc": 7331}},
    "seed": "copy", "seed_from": "node-1", "joining": NAMES[1:], "execution_rpc": {}, "raft_members": [],
}  # fmt: skip


def inventory(host: str, hostvars: dict | None = None, **chain) -> Run:
    return Run(
        {
            "inventory_hostname": host,
            "groups": {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1]},
            "hostvars": hostvars or {},
            "discovery_chain": {**CHAIN, **chain},
        }
    )


@pytest.mark.parametrize(
    ("sequencer", "probed"),
    [({"ports": {"p2p": 7676}}, [5001, 5002, 7676]), ({"ports": {"p2p": None}}, [5001, 5002]), ({}, [5001, 5002])],
)
def test_the_p2p_port_is_probed_only_if_it_is_known(sequencer: dict, probed: list[int]) -> None:
    """The modules reject a null port, which would add ``host-unread`` for every member to the real finding."""
    assert probed_ports.preflight_ports(inventory("node-2", sequencer=sequencer))["probed"] == probed


@pytest.mark.parametrize(
    ("host", "state", "opened"),
    [("node-1", "single", [5001]), ("node-2", "single", [5001, 5002, 7676]), ("node-2", "cluster", [])],
)
def test_no_port_of_a_live_node_is_opened(host: str, state: str, opened: list[int]) -> None:
    known = inventory(host, state=state, sequencer={"ports": {"p2p": 7676, "rpc": 5002}, "execution": None})
    assert probed_ports.preflight_ports(known)["opened"] == opened


@pytest.mark.parametrize(
    ("port", "client", "opened"),
    [
        (0, "geth", [5100, 5101]),
        (2222, "", [2222]),
        (2222, "geth", [2222, 2223]),
        (5000, "geth", [5000]),
        (7331, "", []),
        (65535, "geth", [65535]),
        (-1, "", []),
    ],
)
def test_the_source_opens_its_usable_copy_ports(port: int, client: str, opened: list[int]) -> None:
    sequencer = {**CHAIN["sequencer"], "execution": {"eth_url": "http://127.0.0.1:8545"} if client else None}
    found = {"execution_units": {"node-1": client}, "client_copy_problem": ""}
    known = inventory("node-1", {"node-1": {"evnode_copy_port": port}}, sequencer=sequencer, **found)
    assert probed_ports.preflight_ports(known)["for_copy"] == opened


@pytest.mark.parametrize(
    ("host", "chain"), [("node-2", {}), ("node-1", {"seed": "follow"}), ("node-1", {"joining": []})]
)
def test_no_copy_port_is_opened_unless_the_host_serves_a_copy(host: str, chain: dict) -> None:
    assert probed_ports.preflight_ports(inventory(host, **chain))["for_copy"] == []


@pytest.mark.parametrize(("host", "ports"), [("node-1", []), ("node-2", [2222, 2223]), ("node-3", [])])
def test_only_a_joiner_without_a_copy_probes_the_source(host: str, ports: list[int]) -> None:
    hostvars = {
        "node-1": {"preflight_host": {"host": {"copy_ports": [2222, 2223]}}},
        "node-3": {"discovery_self": {"sequencer": {"mode": "follower"}}},
    }
    endpoints = probed_ports.copy_endpoints(inventory(host, hostvars))
    assert endpoints == [{"name": "node-1", "address": "127.0.0.1", "port": port} for port in ports]


def test_only_members_that_listen_on_the_running_clusters_port_are_probed() -> None:
    hostvars = {
        "node-1": {"preflight_host": {"host": {"listening": {"5001": False, "5002": True}}}},
        "node-2": {"preflight_host": {"failed": True}},
        "node-3": {"preflight_host": {"host": {"listening": {"5001": True, "5002": True}}}},
    }
    known = inventory("node-3", hostvars, old={"port": 5002}, raft_members=NAMES[:2])
    assert probed_ports.listening_members(known) == MEMBERS[:1]
