# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the ports on which a process serves clients, and whether the proxy may intercept them."""

from __future__ import annotations

import contextlib
import ipaddress
import socket
import typing as t

from .._system.procfs import LISTEN, TcpSocket, tcp_sockets

_TIMEOUT_S = 3.0
_HTTP1_REQUEST = b"OPTIONS / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
_HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
_HTTP2_SETTINGS = b"\4"


def list_addresses(port: int, sockets: t.Iterable[TcpSocket] | None = None) -> list[str]:
    """Return the addresses at which other hosts can connect to a port. A wildcard stands for its own family only."""
    sockets = tcp_sockets() if sockets is None else sockets
    bound = {str(sock.ip) for sock in sockets if sock.state == LISTEN and sock.port == port}
    # /proc does not show IPV6_V6ONLY. Only a wildcard listener answers at this address.
    if "::" in bound:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.2", port), _TIMEOUT_S):
            bound.add("0.0.0.0")
    return sorted(address for address in bound if not ipaddress.ip_address(address).is_loopback)


def find_address_problem(port: int, sockets: t.Iterable[TcpSocket], member_address: str) -> str | None:
    addresses, own = list_addresses(port, sockets), ipaddress.ip_address(member_address)
    if not addresses:
        return "it listens on loopback only"
    if not {str(own), "::" if own.version == 6 else "0.0.0.0"} & set(addresses):
        return f"it does not listen on {member_address}, where the other members would connect"
    return None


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
    with contextlib.suppress(OSError), socket.create_connection((address, port), _TIMEOUT_S) as connection:
        connection.sendall(message)
        return connection.recv(4096)
    return b""
