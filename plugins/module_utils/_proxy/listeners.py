# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the addresses at which a process serves clients, and whether the proxy may intercept them."""

from __future__ import annotations

import contextlib
import typing as t

from .._node.host_address import listens_at
from .._node.http_client import exchange
from .._system import socket_priority
from .._system.procfs import LISTEN, TcpSocket, find_socket_holders, tcp_sockets
from .client_proxy import Proxy, are_loopback

_TIMEOUT_S = 3.0
_HTTP1_REQUEST = b"OPTIONS / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
_HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
_HTTP2_SETTINGS = b"\4"


def list_addresses(port: int, sockets: t.Iterable[TcpSocket]) -> list[str]:
    """Return the addresses at which these sockets listen on a port. A wildcard stands for its own family only."""
    bound = {str(sock.ip) for sock in sockets if sock.state == LISTEN and sock.port == port}
    # /proc does not show IPV6_V6ONLY. Only a wildcard listener answers at this address, but it could be another one.
    if "::" in bound and not any(str(sock.ip) == "0.0.0.0" for sock in _list_listening(port)):
        with contextlib.suppress(OSError):
            socket_priority.connect("127.0.0.2", port, socket_priority.LOCAL_SERVICE, _TIMEOUT_S).close()
            bound.add("0.0.0.0")
    return sorted(bound)


def _list_listening(port: int) -> list[TcpSocket]:
    return [sock for sock in tcp_sockets() if sock.state == LISTEN and sock.port == port]


def _covers(addresses: t.Iterable[str], address: str) -> bool:
    return any(listens_at(host, address) for host in addresses)


def find_address_problem(addresses: t.Sequence[str], member_address: str) -> str | None:
    if are_loopback(addresses) or _covers(addresses, member_address):
        return None
    return f"it does not listen on {member_address}, where the other members would connect"


def find_protocol_problem(address: str, port: int) -> str | None:
    """Return why an HTTP/1.1 proxy would cut off the clients of an unknown application."""
    reply = _exchange(address, port, _HTTP1_REQUEST)
    # A TLS server written in Go explains the mistake in plain HTTP.
    if not reply.startswith(b"HTTP/1.") or (reply[9:12] == b"400" and b"HTTPS" in reply):
        return "it does not serve plain HTTP"
    if _exchange(address, port, _HTTP2_PREFACE)[3:4] == _HTTP2_SETTINGS:
        return "it serves HTTP/2, so its clients may use gRPC"
    return None


def _exchange(address: str, port: int, message: bytes) -> bytes:
    with contextlib.suppress(OSError):
        priority = socket_priority.LOCAL_SERVICE
        return exchange(address, port, message, timeout=_TIMEOUT_S, max_bytes=4096, priority=priority, is_enough=bool)
    return b""


def list_moved_ports(proxy: Proxy) -> list[int]:
    """Return the ports at which the service does not listen on the addresses that the proxy intercepts."""
    moved = []
    for port in proxy.ports:
        found, recorded = set(_read_service_addresses(proxy, port)), set(proxy.addresses_of(port))
        if found != recorded:
            moved.append(port)
    return moved


def _read_service_addresses(proxy: Proxy, port: int) -> list[str]:
    """Another program, such as a gateway, can listen on the same port at another address."""
    sockets = _list_listening(port)
    if len(sockets) > 1:
        address = proxy.service_address(port)
        serving = {sock.inode for sock in sockets if _covers(list_addresses(port, [sock]), address)}
        holders = list(find_socket_holders([sock.inode for sock in sockets]))
        service = {pid for pid, inode in holders if inode in serving}
        own = {inode for pid, inode in holders if pid in service}
        sockets = [sock for sock in sockets if sock.inode in own]
    return list_addresses(port, sockets)
