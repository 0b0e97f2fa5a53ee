# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is read of the network in which a node's container runs."""

from __future__ import annotations

import ipaddress
import json
import sys
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.network import (
    names_of,
    read_network,
    read_published_ports,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin
from tests.unit.plugins.conftest import Commands

NODE, CLIENT, OTHER = "c0ffee" * 10, "beef00" * 10, "facade" * 10
PID = 7


def listen(directory: Path, *sockets: tuple[str, int, int]) -> None:
    """Write the table of a network: address, port and inode of each listener."""
    lines = ["header"]
    for address, port, inode in sockets:
        word = int.from_bytes(ipaddress.ip_address(address).packed, sys.byteorder)
        lines.append(f"0: {word:08X}:{port:04X} 00000000:0000 0A 0:0 0:0 0 0 0 {inode}")
    (directory / "net").mkdir(parents=True, exist_ok=True)
    (directory / "net" / "tcp").write_text("\n".join(lines))


def container(identity: str, name: str, ports: dict[str, Any], network: str, **labels: str) -> dict[str, Any]:
    address = {
        "IPAddress": f"172.18.0.{len(name)}",
        "IPPrefixLen": 16,
        "Gateway": "172.18.0.1",
        "Aliases": [f"{name}-alias"],
    }
    return {
        "Id": identity,
        "Name": f"/{name}",
        "State": {"Pid": 0},
        "Mounts": [],
        "HostConfig": {"PortBindings": {"8551/tcp": [{"HostIp": "", "HostPort": "18551"}]}},
        "Config": {"Labels": labels or None},
        "NetworkSettings": {"Ports": ports, "Networks": {network: address}},
    }


@pytest.fixture
def engine(commands: Commands) -> Commands:
    """Runs a node, its execution client, and a container of another project."""
    published = {"8551/tcp": [{"HostIp": "127.0.0.1", "HostPort": "18551"}], "8545/tcp": None}
    containers = [
        container(NODE, "seq", {}, "chain", **{"com.docker.compose.service": "sequencer"}),
        container(CLIENT, "geth", published, "chain", **{"com.docker.compose.service": "execution"}),
        container(OTHER, "other", {}, "elsewhere"),
    ]
    commands.answer(["docker", "ps"], f"{NODE}\n{CLIENT}\n{OTHER}\n")
    commands.answer(["docker", "network"], "docker0\n")
    commands.answer(["ip", "-json", "-4", "address", "show", "docker0"], '[{"addr_info": [{"local": "172.17.0.1"}]}]')
    commands.answer(["docker", "inspect", "--type=container", NODE, CLIENT, OTHER], json.dumps(containers))
    return commands


def test_a_containers_ports_are_separate_from_the_hosts(tmp_path: Path, engine: Commands) -> None:
    node = tmp_path / str(PID)
    # Docker's own name server is in there as well.
    listen(node, ("0.0.0.0", 7331, 1), ("127.0.0.1", 6060, 2), ("0.0.0.0", 8080, 3), ("127.0.0.11", 40001, 4))
    (node / "fd").mkdir()
    for number, inode in enumerate((1, 2)):
        (node / "fd" / str(number)).symlink_to(f"socket:[{inode}]")
    listen(tmp_path, ("127.0.0.1", 17331, 5), ("0.0.0.0", 22, 6))
    # A child process moves together with the node.
    child = tmp_path / "77"
    listen(child, ("127.0.0.1", 6061, 7))
    with (node / "net" / "tcp").open("a") as table:
        table.write("\n" + (child / "net" / "tcp").read_text().partition("\n")[2])
    (child / "stat").write_text(f"77 (db) S {PID} {'0 ' * 20}")
    (child / "fd").mkdir()
    (child / "fd" / "0").symlink_to("socket:[7]")

    seq = origin.Container(
        NODE, "docker", None, published_ports=(origin.PublishedPort(7331, "tcp", "127.0.0.1", 17331),)
    )
    facts = read_network(PID, seq, run=engine, proc=str(tmp_path))

    (other,) = facts.pop("containers")
    assert (other["container"]["name"], other["container"]["compose_service"]) == ("geth", "execution")
    assert other["names"] == ["172.18.0.4", "beef00beef00", "execution", "geth", "geth-alias"]
    assert [each["host_port"] for each in other["container"]["published_ports"]] == [18551]
    assert facts.pop("program")["arguments"] == []
    assert facts == {
        "listeners": [{"port": 6060, "is_loopback": True}, {"port": 7331, "is_loopback": False}],
        "neighbour_ports": [8080],
        "host_ports": [22, 18551],
        "gateway_ports": [22, 18551],
        "gateways": ["172.18.0.1"],
        "subnets": ["172.18.0.0/16"],
        "host_gateway": "172.17.0.1",
        "names": ["172.18.0.3", "c0ffeec0ffee", "seq", "seq-alias", "sequencer"],
        "swarm_service": None,
        "host_connections": [],
    }


def test_the_ports_of_stopped_containers_count_as_published(engine: Commands) -> None:
    assert read_published_ports(engine, "docker", without=["seq", OTHER]) == {18551: "geth"}
    assert ["docker", "ps", "--quiet", "--no-trunc", "--all"] in engine.asked


def test_the_hostname_of_a_container_is_one_of_its_names() -> None:
    """Docker 26 lists it in DNSNames only."""
    described = container(CLIENT, "geth", {}, "chain")
    described["NetworkSettings"]["Networks"]["chain"]["DNSNames"] = ["geth", "geth-alias", "el.internal"]
    assert "el.internal" in names_of(described, {"chain": {}})
