# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the neighbours and the peers of a container in the TCP tables."""

from __future__ import annotations

import ipaddress
import sys
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.neighbours import Neighbourhood
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import p2p_peers
from tests.unit.plugins.conftest import Commands

SEQUENCER, NEIGHBOUR, GATEWAY = "172.18.0.2", "172.18.0.3", "172.17.0.1"
ESTABLISHED, TIME_WAIT, LISTEN = "01", "06", "0A"
LISTENERS = [("0.0.0.0:8545", "0.0.0.0:0", LISTEN), ("0.0.0.0:30303", "0.0.0.0:0", LISTEN)]


def write_table(directory: Path, *sockets: tuple[str, str, str]) -> None:
    """Each socket has its own address, that of its peer, and its state."""

    def encode(address: str) -> str:
        ip, port = address.split(":")
        return f"{int.from_bytes(ipaddress.ip_address(ip).packed, sys.byteorder):08X}:{int(port):04X}"

    lines = [f"0: {encode(own)} {encode(peer)} {state} 0:0 0:0 0 0 0 0" for own, peer, state in sockets]
    (directory / "net").mkdir(parents=True)
    (directory / "net" / "tcp").write_text("\n".join(["header", *lines]))


def write_container(proc: Path, pid: int, *sockets: tuple[str, str, str]) -> None:
    write_table(proc / str(pid), *sockets)
    (proc / str(pid) / "ns").mkdir()
    (proc / str(pid) / "ns" / "net").symlink_to(f"net:[{pid}]")
    (proc / str(pid) / "cgroup").write_text(f"0::/system.slice/docker-{pid:064x}.scope\n")


@pytest.mark.parametrize(
    ("of_sequencer", "of_neighbour", "ports"),
    [
        ([], [(f"{NEIGHBOUR}:40000", f"{SEQUENCER}:8545", TIME_WAIT)], [8545]),
        ([(f"{SEQUENCER}:8545", f"{NEIGHBOUR}:40000", TIME_WAIT)], [], [8545]),
        # The sequencer has dialled it.
        ([], [(f"{NEIGHBOUR}:7980", f"{SEQUENCER}:40000", ESTABLISHED)], []),
        # Through a published port, without a userland proxy.
        (
            [(f"{SEQUENCER}:8545", f"{NEIGHBOUR}:40000", ESTABLISHED)],
            [(f"{NEIGHBOUR}:40000", f"{GATEWAY}:8547", ESTABLISHED)],
            [],
        ),
    ],
)
def test_only_a_connection_to_the_containers_address_counts(
    tmp_path: Path, of_sequencer: list[Any], of_neighbour: list[Any], ports: list[int]
) -> None:
    write_container(tmp_path, 7, *LISTENERS, *of_sequencer)
    write_container(tmp_path, 8, *of_neighbour)
    described = {
        "State": {"Pid": 8},
        "Config": {"Env": ["RPC=http://reth:8545", "TOKEN=s3cr3t"]},
        "HostConfig": {"ExtraHosts": ["da:10.0.0.9"]},
    }
    found = Neighbourhood(7, ["reth", SEQUENCER], str(tmp_path)).read_container(described, [NEIGHBOUR])
    assert found["connected_ports"] == ports
    assert (found["variables"], found["extra_hosts"]) == ({"RPC": "http://reth:8545"}, ["da"])


def test_the_peers_of_a_container_are_its_neighbours_and_remote_hosts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, commands: Commands
) -> None:
    monkeypatch.setattr(p2p_peers, "interface_addresses", lambda **_options: [f"{GATEWAY}/16", "172.18.0.1/16"])
    monkeypatch.setattr(p2p_peers.origin, "read", lambda *_arguments, **_options: None)
    write_table(tmp_path)
    peers = ("172.18.0.1:40001", "10.9.0.1:40002")  # the first is the engine's proxy
    write_container(tmp_path, 7, *((f"{SEQUENCER}:30303", peer, ESTABLISHED) for peer in peers))
    write_container(tmp_path, 8, (f"{NEIGHBOUR}:40000", f"{GATEWAY}:30303", ESTABLISHED))
    write_container(tmp_path, 9, ("172.18.0.4:40000", "10.9.0.2:30303", ESTABLISHED))
    table = p2p_peers.PeerTable(7, run=commands, proc=str(tmp_path))
    assert [peer["name"] for peer in table.list_own_peers([30303])] == ["of process 8", "10.9.0.1"]
