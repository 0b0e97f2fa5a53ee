# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check a member's client proxy and the peers of its execution client, without sending a transaction."""

from __future__ import annotations

import csv
import ipaddress
import os
import typing as t
from urllib.parse import urlsplit

from .._member.client_peers import Peers, read_peers
from .._member.client_proxy import BACKEND, STATS_PATH, Proxy, proxy_directory, proxy_table, read_proxy
from .._node.http_client import HttpError, request
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import ESTABLISHED, tcp_sockets
from .._system.service_names import PROXY, service_unit
from .._system.wait import wait_until
from .._types.clients import ClientPathStatus, PeerStatus, ProxyStatus
from .port import Target, connect

_LEADER_TIMEOUT_S = 3.0
_RESPONDED = ("L7OK", "L7STS")
"""HAProxy's results of a health check that got an HTTP response."""


def list_installed(unit: str) -> list[str]:
    """Return which of ``proxy`` and ``peers`` are set up on this host, completely or in part."""
    peers = read_peers(unit)
    parts = {"proxy": os.path.isdir(proxy_directory(unit)), "peers": peers and peers.is_enabled}
    return [name for name, is_installed in parts.items() if is_installed]


def read_client_path(unit: str, run: Runner = _run) -> ClientPathStatus:
    proxy, peers = read_proxy(unit), read_peers(unit)
    return {
        "proxy": _read_enabled_proxy(unit, proxy, run) if proxy else None,
        "peers": _read_peers(peers, run) if peers and peers.is_enabled else None,
    }


def _read_enabled_proxy(unit: str, proxy: Proxy, run: Runner) -> ProxyStatus:
    status: ProxyStatus = wait_until(
        lambda: query_proxy(unit, proxy),
        lambda seen: bool(seen["error"]) or len(seen["leaders"]) == 1,
        timeout=_LEADER_TIMEOUT_S,
        interval=0.3,
    ).last
    if not are_rules_loaded(unit, run):
        status["error"] = "its nftables rules are not loaded, so clients reach this host's own node"
    return status


def are_rules_loaded(unit: str, run: Runner = _run) -> bool:
    return "tproxy" in run(["nft", "list", "table", "inet", proxy_table(unit)]).stdout


def query_proxy(unit: str, proxy: Proxy) -> ProxyStatus:
    """Return the results of HAProxy's own health checks, and connect to every member's client ports."""
    status: ProxyStatus = {
        "ports": proxy.ports,
        "watch_port": proxy.watch_port,
        "error": None,
        "leaders": [],
        "unreached": {},
    }
    try:
        text = request(f"http://127.0.0.1:{proxy.port}{STATS_PATH};csv", timeout=2, max_bytes=1 << 20).body
    except HttpError as exc:
        status["error"] = f"{service_unit(PROXY, unit)} does not respond ({exc.reason}), so its clients are refused"
        return status
    rows = csv.DictReader(text.decode("ascii", "replace").splitlines(), restval="")
    servers = {row.get("svname"): row for row in rows if row.get("# pxname") == BACKEND}
    checks = {name: servers.get(address, {}) for name, address in proxy.members.items()}
    unreached = find_closed_ports(proxy.members, proxy.ports)
    for name, check in checks.items():
        if not check.get("check_status", "").endswith(_RESPONDED):
            unreached[name].append(proxy.watch_port)
    status["leaders"] = [name for name, check in checks.items() if check.get("status", "").startswith("UP")]
    status["unreached"] = unreached
    return status


def find_closed_ports(members: t.Mapping[str, str], ports: t.Sequence[int]) -> dict[str, list[int]]:
    results = connect([Target(name, address, port) for name, address in members.items() for port in ports], timeout=1)
    return {
        name: [result["port"] for result in results if result["peer"] == name and result["state"] != "open"]
        for name in members
    }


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
