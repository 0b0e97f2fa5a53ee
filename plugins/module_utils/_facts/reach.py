# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what a member reaches: the ports that it needs of the other members, and the application for its clients."""

from __future__ import annotations

import concurrent.futures
import ipaddress
import typing as t
from urllib.parse import urlsplit

from .._drain.drain_mark import is_drained
from .._member.mode import cluster_number
from .._proxy.client_peers import read_peers as read_client_peers
from .._proxy.client_proxy import Proxy, read_current_proxy, read_proxy
from .._proxy.proxy_probe import ProxyError, probe_client_ports
from .._proxy.service_probe import list_unanswered_ports
from .._records.node import find_settings
from .._system.host_port import host_of, port_number
from .._system.socket_priority import LIKE_A_CLIENT, LOCAL_SERVICE
from .._types.reach import CLIENT, EXECUTION, HANDOVER, P2P, RAFT, WATCH, FailedConnection, Reach
from .installed import read_installed_settings
from .port import Target, connect
from .raft_peers import read_peers

_CONNECT_TIMEOUT_S = 2.0  # long enough for one lost packet
_PROXY_TIMEOUT_S = 5.0


class MemberPort(t.NamedTuple):
    address: str
    port: int
    purpose: str


def _address_of(raft_address: str) -> str:
    """An IPv6 address has several spellings."""
    return str(ipaddress.ip_address(host_of(raft_address)))


def list_ports(
    raft_address: str, p2p_port: int | None, watch_port: int | None, proxy: Proxy | None
) -> list[MemberPort]:
    """Return the ports of another member that this one uses all the time."""
    address = _address_of(raft_address)
    ports = [(port_number(raft_address), RAFT), (p2p_port, P2P), (watch_port, WATCH)]
    if proxy:
        ports += [
            (port, CLIENT)
            for name in proxy.members
            if proxy.members[name] == address
            for port in proxy.entry_ports(name)
        ]
    return [MemberPort(address, port, purpose) for port, purpose in ports if port]


def list_all_ports(unit: str) -> list[MemberPort]:
    """Return every port that this member needs of the others. This needs root."""
    # A member dials the others at its own P2P port.
    p2p_port, proxy, clients = find_settings(unit).p2p_port, read_proxy(unit), read_client_peers(unit)
    watch_port = proxy.watch_port if proxy else read_installed_settings(unit)["watch_port"]
    enodes = map(urlsplit, clients.enodes.values() if clients and clients.is_enabled else ())
    # geth ignores a public address for 30 s after each connection, so a test could keep that peer out.
    client_ports = {url.hostname: url.port for url in enodes if ipaddress.ip_address(str(url.hostname)).is_private}
    # Consecutive clusters alternate between two Raft ports, and a handover uses the free one.
    to_handover_port = 1 if (cluster_number(unit) or 1) % 2 else -1
    ports = []
    for raft_address in read_peers(unit).values():
        address = _address_of(raft_address)
        ports += list_ports(raft_address, p2p_port, watch_port, proxy)
        ports.append(MemberPort(address, port_number(raft_address) + to_handover_port, HANDOVER))
        if client_port := client_ports.get(address):
            ports.append(MemberPort(address, client_port, EXECUTION))
    return ports


def read_reach(unit: str, ports: t.Sequence[MemberPort], *, asks_leader: bool) -> Reach:
    """``asks_leader``: whether to send a request through the proxy too."""
    reach: Reach = {
        "failed": [],
        "proxy_error": None,
        "is_drained": is_drained(unit),
        "silent_ports": [],
        "unanswered_ports": [],
    }
    proxy = read_current_proxy(unit)
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        failed = pool.submit(_list_failed_connections, ports)
        if proxy and not reach["is_drained"]:
            silent = pool.submit(list_unanswered_ports, proxy, LOCAL_SERVICE)
            try:
                if probe_client_ports(proxy, _PROXY_TIMEOUT_S) and asks_leader:
                    reach["unanswered_ports"] = list_unanswered_ports(proxy, LIKE_A_CLIENT)
            except ProxyError as exc:
                reach["proxy_error"] = exc.message
            reach["silent_ports"] = silent.result()
        reach["failed"] = failed.result()
    return reach


def _list_failed_connections(ports: t.Sequence[MemberPort]) -> list[FailedConnection]:
    results = connect([Target(each.address, each.address, each.port) for each in ports], timeout=_CONNECT_TIMEOUT_S)
    return [
        {
            "address": each.address,
            "port": each.port,
            "purpose": each.purpose,
            "is_refused": result["state"] == "refused",
        }
        for each, result in zip(ports, results)
        if result["state"] != "open"
    ]
