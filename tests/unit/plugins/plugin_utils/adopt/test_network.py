# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Addresses that are valid in a container's network, and what they are on its host."""

from __future__ import annotations

import re
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt.network import Network
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt.required_changes import RequiredChanges
from tests.unit.plugins.plugin_utils.adopt.compose_facts import binding as published
from tests.unit.plugins.plugin_utils.adopt.compose_facts import neighbour, network_facts, parse_blocks

OVERRIDE = "/srv/chain/docker-compose.override.yml"


def network(*ports: dict[str, Any], **changes: Any) -> Network:
    """The network of a Compose project: the node listens on loopback at port 6060, and beside it runs reth."""
    reth_ports = [published(8551, 18551, "127.0.0.1"), published(30303, 30303, "10.0.0.1")]
    facts = network_facts((7331, 7676, 9090), host_ports=[22, 8546], names=["sequencer", "172.18.0.2"])
    facts["listeners"].append({"port": 6060, "is_loopback": True})
    facts["containers"] = [neighbour("reth", "chain_reth_1", ports=reth_ports, names=["reth", "172.18.0.3"])]
    facts.update(changes)
    own_ports = [published(7331, 17331, "127.0.0.1"), published(7676, 7676), published(6060, 6060), *ports]
    container = neighbour("sequencer", "chain_sequencer_1", ports=own_ports)["container"]
    return Network(facts, container, RequiredChanges([facts]))


@pytest.mark.parametrize(
    ("value", "translated"),
    [
        # Where the node listens.
        ("0.0.0.0:7331", "127.0.0.1:17331"),
        (":7331", "127.0.0.1:17331"),
        ("sequencer:7331", "127.0.0.1:17331"),
        ("/ip4/0.0.0.0/tcp/7676", "/ip4/0.0.0.0/tcp/7676"),
        # Published, but a connection from outside of the container did not reach a listener on loopback.
        ("localhost:6060", "127.0.0.1:6060"),
        # Not published, so only containers used it.
        ("0.0.0.0:9090", "127.0.0.1:9090"),
        # What the node connects to.
        ("http://reth:8551/path", "http://127.0.0.1:18551/path"),
        ("http://user:pass@172.18.0.3:8551", "http://user:pass@127.0.0.1:18551"),
        ("http://host.docker.internal:26658", "http://127.0.0.1:26658"),
        ("http://172.18.0.1:26658", "http://127.0.0.1:26658"),
        (
            "/dns4/reth/tcp/30303/p2p/12D3,/ip4/9.9.9.9/tcp/7676/p2p/12D4",
            "/ip4/10.0.0.1/tcp/30303/p2p/12D3,/ip4/9.9.9.9/tcp/7676/p2p/12D4",
        ),
        # Valid on the host as it is, or no address.
        ("https://da.example.org", "https://da.example.org"),
        (":26660", ":26660"),
        ("localhost:4317", "localhost:4317"),
        ("1s", "1s"),
        ("reth", "reth"),
        ("two words", "two words"),
        ("", ""),
    ],
)
def test_an_address_means_the_same_on_the_host(value: str, translated: str) -> None:
    subject = network()
    assert subject.translated(value) == translated
    assert not subject._required


@pytest.mark.parametrize(("gateway", "is_lost"), [("172.17.0.1", False), ("", True)])
def test_the_plan_warns_if_other_containers_can_no_longer_reach_the_node(gateway: str, *, is_lost: bool) -> None:
    subject = network(host_gateway=gateway)
    subject.translated("0.0.0.0:7331")
    assert ("Other containers can no longer reach it by name." in " ".join(subject.steps())) == is_lost


def test_the_nodes_connections_are_tested_before_the_stop() -> None:
    subject = network()
    for value in ("http://reth:8551", "https://da.example.org", "0.0.0.0:7331", "localhost:4317"):
        subject.translated(value)
    assert [*subject.targets.values()] == [("127.0.0.1", 18551), ("da.example.org", 443)]


def test_one_refusal_names_every_line_that_is_missing_in_the_compose_file() -> None:
    subject = network(host_ports=[22, 8546, 9090])
    for value in ("http://reth:8545", "ws://reth:8546", "http://reth:8545", "0.0.0.0:9090"):
        subject.translated(value)
    refusal = subject._required.format()
    assert re.findall(r"(\S+ \(.*\))\.", refusal) == [
        "reth:8545 (not published)",
        "reth:8546 (not published)",
        "host (already in use)",
    ]
    # 8546 and 9090 are taken on the host.
    assert parse_blocks(refusal)[OVERRIDE] == {
        "reth": {"ports": ["127.0.0.1:8545:8545", "127.0.0.1:8547:8546"]},
        "sequencer": {"ports": ["127.0.0.1:9091:9090"]},
    }


def test_a_port_that_changes_at_each_start_is_refused() -> None:
    """As for ports: ["8551"] in a Compose file."""
    subject = network(published(9090, 32769, changes=True))
    subject.translated("0.0.0.0:9090")
    subject.facts["containers"][0]["container"]["published_ports"] = [published(8551, 32768, changes=True)]
    subject.translated("http://reth:8551")
    refusal = subject._required.format()
    assert "port 32769 on the host (changes with each start)" in refusal
    assert "reth:8551 (published on a different port with each start)" in refusal
    assert parse_blocks(refusal)[OVERRIDE] == {
        "sequencer": {"ports": ["127.0.0.1:9090:9090"]},
        "reth": {"ports": ["127.0.0.1:8551:8551"]},
    }


def test_a_privileged_port_is_refused() -> None:
    subject = network(published(9090, 80))
    subject.translated("0.0.0.0:9090")
    assert "port 80 on the host (privileged)" in subject._required.format()


@pytest.mark.parametrize(
    ("facts", "reason"),
    [
        ({"neighbour_ports": [8551]}, "Another process in container chain_sequencer_1 listens on port 8551"),
        ({"swarm_service": "chain_sequencer"}, "Docker Swarm would restart container chain_sequencer_1"),
    ],
)
def test_other_listeners_in_the_container_and_swarm_services_are_refused(facts: dict[str, Any], reason: str) -> None:
    assert reason in next(network(**facts).refusals())
