# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the unit of a node's execution client.

Runs stop that unit and overwrite its data, so a doubt means that it is unknown. A unit counts only if root has
configured it to start geth or reth: a proxy, a container engine or a login session at the same port does not.
"""

from __future__ import annotations

import contextlib
import ipaddress
import typing as t
from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

from .._member.disks import read_directories
from .._node.client_flags import LISTENERS, parse_flags
from .._node.execution import ExecutionClient, ExecutionError
from .._node.flags import execution_client
from .._proxy.client_peers import read_peers
from .._system import ip_stack, procfs, systemd
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.procfs import TcpSocket
from .._types.found_client import ClientSearch, FoundClient
from . import client_unit, discovery, unit_command
from .next_start import is_left_out_at_boot
from .origin import read_cgroup

_NOT_FOUND = "it is stopped, or no systemd unit starts it as geth or reth with --datadir"
_READ_ERRORS = (HaError, LookupError, OSError, TypeError, ValueError)


class _Client(t.NamedTuple):
    """``sockets``: those at which it listens."""

    facts: FoundClient
    http_port: int
    sockets: Sequence[TcpSocket]


def search_client(unit: str, arguments: Sequence[str], host: discovery.Host | None = None) -> ClientSearch | None:
    """Return what is known about the client of the node with these arguments; None if that node uses no client.

    Never raises: a damaged unit or record must not prevent a repair or a rollback.
    """
    urls = execution_client(arguments)
    if urls:
        return _search(unit, (str(urls["eth_url"]), str(urls["engine_url"])), host or discovery.Host())
    return None if arguments else _search(unit, None, host or discovery.Host())


def find_client(unit: str, eth_url: str, engine_url: str) -> str:
    """Return the unit of the node's client. Raises HaError with the reason why it is unknown."""
    search = _search(unit, (eth_url, engine_url), discovery.Host())
    if not search["found"]:
        raise HaError(search["reason"])
    return search["found"]["unit"]


def _search(unit: str, urls: tuple[str, str] | None, host: discovery.Host) -> ClientSearch:
    listeners: dict[str, FoundClient | None] = {}
    try:
        sockets = [sock for sock in procfs.tcp_sockets(host.proc) if sock.state == procfs.LISTEN]
        listeners = {str(sock.port): None for sock in sockets}
        running = list(_list_running(sockets, host))
        listeners = _map_ports(sockets, running)
        found = _choose(unit, *urls, running, host) if urls else None
    except _READ_ERRORS as exc:
        return {"found": None, "reason": f"the search for it failed: {exc}", "listeners": listeners}
    if found:
        return {"found": found, "reason": "", "listeners": {}}
    return {"found": None, "reason": _NOT_FOUND, "listeners": listeners}


def _choose(
    unit: str, eth_url: str, engine_url: str, running: Sequence[_Client], host: discovery.Host
) -> FoundClient | None:
    for url in (engine_url, eth_url):
        for client in running:
            if any(_is_reached_at(url, sock, host) for sock in client.sockets):
                return client.facts
    try:
        return _find_behind_proxy(eth_url, running)
    except ExecutionError:
        return _find_recorded(unit, eth_url, host)


def _list_running(sockets: Sequence[TcpSocket], host: discovery.Host) -> Iterator[_Client]:
    by_inode = {sock.inode: sock for sock in sockets}
    by_unit: dict[str, list[TcpSocket]] = {}
    for pid, inode in procfs.find_socket_holders(by_inode, host.proc):
        cgroup = read_cgroup(pid, host.proc)
        if cgroup.unit and cgroup.unit.endswith(".service") and cgroup.user_id is None and not cgroup.container_id:
            by_unit.setdefault(cgroup.unit.removesuffix(".service"), []).append(by_inode[inode])
    for unit, held in by_unit.items():
        if client := _read_client(unit, held, host):
            yield client


def _read_client(unit: str, sockets: Sequence[TcpSocket], host: discovery.Host) -> _Client | None:
    """Return None unless the unit starts a known client."""
    try:
        properties = systemd.all_properties(f"{unit}.service", run=host.run)
        if properties["LoadState"] != "loaded" or not properties["ExecStart"]:
            return None
        kind = client_unit.kind_of(properties["ExecStart"][0][0])
        if not kind:
            return None
        command = unit_command.read_command(properties, unit_command.read_account(properties))
    except _READ_ERRORS:
        return None
    arguments = command["argv_by_root"][1:]
    if not client_unit.data_dir(arguments):
        return None
    flags = {flag.name: flag.value or "" for flag in parse_flags(arguments)}
    http_port, _ws_port, engine_port, *_others = (listener.port_in(flags) for listener in LISTENERS)
    problem = client_unit.find_copy_problem(unit, command)
    facts: FoundClient = {"unit": unit, "kind": kind.word, "engine_port": engine_port, "copy_problem": problem}
    return _Client(facts, http_port, sockets)


def _is_reached_at(url: str, sock: TcpSocket, host: discovery.Host) -> bool:
    """The address counts too, because the clients of two chains can have the same port."""
    parts = urlsplit(url if "://" in url else f"http://{url}")
    if parts.port != sock.port:
        return False
    try:
        address = ipaddress.ip_address("127.0.0.1" if parts.hostname == "localhost" else parts.hostname or "")
    except ValueError:
        return False
    if not sock.ip.is_unspecified:
        return sock.ip == address
    own = [interface.partition("/")[0] for interface in ip_stack.interface_addresses(run=host.run)]
    return address.is_loopback or str(address) in own


def _find_behind_proxy(eth_url: str, running: Sequence[_Client]) -> FoundClient | None:
    """Return the client that answers at the node's URL. Raises ExecutionError if that cannot be tested.

    The client of a full node on this host has the same blocks. But only one process knows the random ID of a filter.
    """
    node_side = ExecutionClient(eth_url)
    filter_id = node_side.create_filter()
    for client in running:
        for sock in (sock for sock in client.sockets if sock.port == client.http_port):
            address = "127.0.0.1" if sock.ip.is_unspecified else str(sock.ip)
            with contextlib.suppress(ExecutionError):
                if ExecutionClient(join_address(address, sock.port)).remove_filter(filter_id):
                    return client.facts
    with contextlib.suppress(ExecutionError):  # it expires by itself
        node_side.remove_filter(filter_id)
    return None


def _find_recorded(unit: str, eth_url: str, host: discovery.Host) -> FoundClient | None:
    """Return the client that an earlier run has recorded, unless the operator has since replaced its unit."""
    recorded = read_directories(unit).client_unit
    if not recorded and (peers := read_peers(unit)):
        recorded = peers.client_unit
    client = _read_client(recorded, (), host) if recorded else None
    if not client:
        return None
    properties = systemd.all_properties(f"{recorded}.service", run=host.run)
    if not properties.get("MainPID") and (is_left_out_at_boot(properties) or _responds(eth_url)):
        return None
    return client.facts


def _responds(eth_url: str) -> bool:
    try:
        ExecutionClient(eth_url).height()
    except ExecutionError:
        return False
    return True


def _map_ports(sockets: Sequence[TcpSocket], running: Sequence[_Client]) -> dict[str, FoundClient | None]:
    """A port that a client shares with another program, on another address, counts as that program's."""
    ports: dict[str, FoundClient | None] = {}
    for port in sorted({sock.port for sock in sockets}):
        holders = {sock for sock in sockets if sock.port == port}
        ports[str(port)] = next((client.facts for client in running if holders <= set(client.sockets)), None)
    return ports
