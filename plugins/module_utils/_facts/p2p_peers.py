# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List the P2P peers of a node or an execution client from the TCP tables. This needs no API of either."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Iterable
from urllib.parse import urlsplit

from .._node.client_flags import PEERS_PORT, parse_flags
from .._proxy.client_peers import read_peers
from .._system.files import read_link
from .._system.ip_stack import interface_addresses
from .._system.procfs import (
    ESTABLISHED,
    LISTEN,
    PROC,
    TcpSocket,
    find_socket_holders,
    list_pids,
    read_argv,
    tcp_sockets,
)
from .._system.trusted_path import TrustedPath, join
from . import origin

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._types.clients import P2pPeer, P2pPeers


def port_of_node(listen_address: str | None) -> int | None:
    """Return the TCP port of a multiaddress, such as /ip4/10.0.0.1/tcp/7676/p2p/ID."""
    port = (listen_address or "").partition("/tcp/")[2].partition("/")[0]
    return int(port) if port.isdecimal() else None


def port_of_client(arguments: Iterable[str]) -> int:
    """Return the P2P port in the command line of an execution client."""
    port = {flag.name: flag.value or "" for flag in parse_flags(arguments)}.get(PEERS_PORT.port, "")
    return int(port) if port.isdecimal() else PEERS_PORT.default


def read_p2p_peers(unit: str, p2p_address: str | None, execution_url: str | None, run: Runner) -> P2pPeers:
    """Return the peers of this host's node, and of its execution client if it has one."""
    table, port = PeerTable(run=run), port_of_node(p2p_address)
    return {
        "addresses": sorted(table.addresses),
        "node": table.list_peers([port]) if port else [],
        "execution": table.list_peers(_find_client_ports(unit, execution_url)) if execution_url else [],
    }


def _find_client_ports(unit: str, execution_url: str) -> set[int]:
    """Return the P2P ports of the members' clients, or else that of the process which serves this URL."""
    peers = read_peers(unit)
    if peers and peers.enodes:
        return {urlsplit(enode).port or PEERS_PORT.default for enode in peers.enodes.values()}
    port = urlsplit(execution_url if "//" in execution_url else f"//{execution_url}").port
    inodes = [sock.inode for sock in tcp_sockets() if sock.state == LISTEN and sock.port == port]
    for pid, _inode in find_socket_holders(inodes):
        return {port_of_client(read_argv(pid))}
    return {PEERS_PORT.default}


class PeerTable:
    """The connections of this host and its containers. ``pid``: a process of a container that counts as this host."""

    def __init__(self, pid: int | None = None, *, run: Runner, proc: TrustedPath = PROC) -> None:
        self._run, self._proc = run, proc
        self._sockets = _list_established(proc)
        self._containers: dict[int, list[TcpSocket]] = {}
        own_network = read_link(f"{proc}/{pid}/ns/net") if pid else None
        for network, member in _find_container_networks(proc).items():
            sockets = _list_established(join(proc, str(member)))
            if network == own_network:
                self._sockets += sockets
            else:
                self._containers[member] = sockets
        self.addresses = {address.partition("/")[0] for address in interface_addresses(run=run)}
        """The addresses of this host."""
        self.addresses |= {str(sock.ip) for sock in self._sockets}

    def list_peers(self, ports: Collection[int]) -> list[P2pPeer]:
        """Return the containers that have a connection with one of these ports, and the remote peers of this host."""

        def select_ends(sockets: Iterable[TcpSocket]) -> set[str]:
            on_ports = (sock for sock in sockets if sock.port in ports or sock.peer_port in ports)
            return {str(sock.peer_ip) for sock in on_ports if not sock.peer_ip.is_loopback}

        peers: list[P2pPeer] = []
        local = set(self.addresses)
        for pid, sockets in self._containers.items():
            local |= {str(sock.ip) for sock in sockets}
            if ends := select_ends(sockets):
                peers.append({"name": self._read_name(pid), "is_container": True, "addresses": sorted(ends)})
        for address in sorted(select_ends(self._sockets) - local):
            peers.append({"name": address, "is_container": False, "addresses": []})
        return peers

    def list_own_peers(self, ports: Collection[int]) -> list[P2pPeer]:
        """Like ``list_peers``, without the containers that are connected only to other hosts."""
        peers = self.list_peers(ports)
        return [peer for peer in peers if not peer["is_container"] or self.addresses & set(peer["addresses"])]

    def _read_name(self, pid: int) -> str:
        described = origin.read(pid, run=self._run, proc=self._proc)
        if described is None or described.container is None:
            return f"of process {pid}"
        return described.container.name or described.container.id[:12]


def _list_established(proc: TrustedPath) -> list[TcpSocket]:
    return [sock for sock in tcp_sockets(proc) if sock.state == ESTABLISHED]


def _find_container_networks(proc: TrustedPath) -> dict[str, int]:
    """Return the first process in each network namespace of a container."""
    host = read_link(f"{proc}/self/ns/net")
    found: dict[str, int] = {}
    for pid in list_pids(proc):
        network = read_link(f"{proc}/{pid}/ns/net")
        if not network or network == host or network in found:
            continue
        if origin.read_cgroup(pid, proc).container_id:
            found[network] = pid
    return found
