# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check a member's client proxy and the peers of its execution client, without sending a transaction."""

from __future__ import annotations

import ipaddress
import os
import time
import typing as t
from urllib.parse import urlsplit

from .._node.admin_probe import serves_admin
from .._node.client_flags import LISTENERS
from .._node.http_client import HttpError, request
from .._proxy import listeners, proxy_key
from .._proxy.client_peers import Peers, read_peers
from .._proxy.client_proxy import (
    HEALTH_PATH,
    KEY_HEADER,
    Proxy,
    includes_old_key,
    proxy_directory,
    proxy_table,
    read_proxy,
)
from .._proxy.proxy_probe import ProxyError, has_open_cli, probe_client_ports, read_leader_checks
from .._system.files import read_bytes
from .._system.host_port import join_address
from .._system.paths import UNITS
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import ESTABLISHED, LISTEN, TcpSocket, listening_sockets_of, tcp_sockets
from .._system.service_names import forward_prefix
from .._system.systemd import read_main_pid
from .._system.trusted_path import join
from .._system.wait import wait_until
from .._types.clients import ClientPathStatus, PeerStatus, ProxyStatus
from .port import Target, connect
from .wrapper import node_process

_LEADER_TIMEOUT_S = 3.0
_CONNECTIONS = 8
"""A proxy opens a connection for each request, and ``ufw limit`` admits five."""


def list_installed(unit: str) -> list[str]:
    """Return which of ``proxy`` and ``peers`` are set up on this host, completely or in part."""
    peers = read_peers(unit)
    parts = {"proxy": os.path.isdir(proxy_directory(unit)), "peers": peers and peers.is_enabled}
    return [name for name, is_installed in parts.items() if is_installed]


def read_client_path(unit: str, execution_url: str | None, run: Runner = _run) -> ClientPathStatus:
    proxy, peers = read_proxy(unit), read_peers(unit)
    return {
        "proxy": _read_enabled_proxy(unit, proxy, run) if proxy else None,
        "peers": _read_peers(peers, run) if peers and peers.is_enabled else None,
        "loopback_ports": _list_loopback_ports(unit, execution_url, run),
    }


def _read_enabled_proxy(unit: str, proxy: Proxy, run: Runner) -> ProxyStatus:
    deadline = time.monotonic() + _LEADER_TIMEOUT_S
    status = query_proxy(unit, proxy)
    if status["is_outdated"]:
        return status
    # Each query waits for a dead member again, so it is repeated only if its result has changed.
    if not status["error"] and len(status["leaders"]) != 1 and _wait_for_one_leader(unit, proxy, deadline):
        status = query_proxy(unit, proxy)
    status["moved"] = listeners.list_moved_ports(proxy)
    if proxy.rpc_port:
        status["rpc_port"] = proxy.rpc_port
        ports = proxy.ports if proxy.has_execution_client else []
        status["admin_ports"] = [port for port in ports if serves_admin(proxy.service_address(port), port)]
    if not are_rules_loaded(unit, run):
        status["error"] = "its nftables rules are not loaded, so clients reach this host's own node"
    elif not status["error"]:
        try:
            probe_client_ports(proxy)
        except ProxyError as exc:
            status["error"] = exc.message
    return status


def _wait_for_one_leader(unit: str, proxy: Proxy, deadline: float) -> bool:
    try:
        return wait_until(
            lambda: read_leader_checks(unit, proxy),
            lambda checks: len(checks.leaders) == 1,
            timeout=deadline - time.monotonic(),
            interval=0.3,
        ).ok
    except ProxyError:
        return True  # the next query reports it


def are_rules_loaded(unit: str, run: Runner = _run) -> bool:
    return "tproxy" in run(["nft", "list", "table", "inet", proxy_table(unit)]).stdout


def query_proxy(unit: str, proxy: Proxy) -> ProxyStatus:
    """Return the results of HAProxy's own health checks, and connect to every member as HAProxy does."""
    status: ProxyStatus = {
        "ports": proxy.ports,
        "watch_port": proxy.watch_port,
        "error": None,
        "leaders": [],
        "unreached": {},
        "moved": [],
        "is_outdated": proxy.uid is None,
        "has_open_cli": False,
        "admits_old_key": includes_old_key(proxy.relays),
    }
    if status["is_outdated"]:
        return status
    try:
        checks = read_leader_checks(unit, proxy)
    except ProxyError as exc:
        status["error"] = exc.message
        return status
    unreached = find_closed_ports(proxy.members, {name: proxy.entry_ports(name) for name in proxy.members})
    key = proxy_key.read_key(unit) or ""
    for name, relay in proxy.relays.items():
        if relay["port"] not in unreached[name] and not admits_key(key, proxy.members[name], relay["port"]):
            unreached[name].append(relay["port"])
    for name in checks.silent:
        unreached[name].append(proxy.watch_port)
    status["leaders"], status["unreached"] = checks.leaders, unreached
    status["has_open_cli"] = has_open_cli(unit)
    return status


def admits_key(key: str, address: str, port: int) -> bool:
    url, headers = f"http://{join_address(address, port)}{HEALTH_PATH}", {KEY_HEADER: key}
    try:
        return request(url, timeout=2, max_bytes=1 << 16, headers=headers).status == 200
    except HttpError:
        return False


def find_closed_ports(members: t.Mapping[str, str], ports: t.Mapping[str, t.Sequence[int]]) -> dict[str, list[int]]:
    """Return which of its ``ports`` each member does not open for several connections at once."""
    targets = [Target(name, address, port) for name, address in members.items() for port in ports[name]]
    results = connect(targets * _CONNECTIONS, timeout=2)
    return {
        name: sorted({result["port"] for result in results if result["peer"] == name and result["state"] != "open"})
        for name in members
    }


def _list_loopback_ports(unit: str, execution_url: str | None, run: Runner) -> list[int]:
    if execution_url:
        url = urlsplit(execution_url if "//" in execution_url else f"//{execution_url}")
        ports = {url.port, LISTENERS[1].default}
        sockets = [sock for sock in tcp_sockets() if sock.state == LISTEN and sock.port in ports]
        sockets = [sock for sock in sockets if not _is_forward(unit, sock)]
    else:
        pid = read_main_pid(f"{unit}.service", run=run)
        sockets = listening_sockets_of(node_process(pid) or pid) if pid else []
    return sorted({sock.port for sock in sockets} - {sock.port for sock in sockets if not sock.ip.is_loopback})


def _is_forward(unit: str, listener: TcpSocket) -> bool:
    """Return whether a listener is one of an adoption's, which serve only the containers of this host."""
    content = read_bytes(join(UNITS, f"{forward_prefix(unit)}{listener.port}.socket")) or b""
    return f"ListenStream={listener.ip}:{listener.port}".encode() in content.splitlines()


def _read_peers(peers: Peers, run: Runner) -> PeerStatus:
    """List outgoing connections only: their destination is certain, and each connection has one such end.

    This needs no API of the client. A client closes the connection of a peer that it does not admit.
    """
    dialed = {(sock.peer_ip, sock.peer_port) for sock in tcp_sockets() if sock.state == ESTABLISHED}
    urls = {name: urlsplit(enode) for name, enode in peers.enodes.items()}
    return {
        "enodes": peers.enodes,
        "connected": [
            name for name, url in urls.items() if (ipaddress.ip_address(str(url.hostname)), url.port) in dialed
        ],
        "needs_restart": peers.needs_restart(run),
        "advice": peers.advice,
    }
