# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the path to another member's Raft port with a request of the size of a block.

Unlike preflight's ping, this also works if ICMP is filtered. Both results come from the kernel, so a busy host or a
node that waits for its disk does not affect them.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import fcntl
import ipaddress
import socket
import struct
import termios

from .._node.raft_probe import encode_message
from .._system.host_port import host_of, port_number
from .._types.reach import RAFT, Link, Reach
from .raft_peers import read_peers

# An AppendEntries with term 0, which changes nothing. It is larger than a jumbo frame, and fits any receive buffer.
_REQUEST = encode_message(0, {"Term": 0, "PrevLogEntry": 1, "Padding": "-" * 12_000})
_TIMEOUT_S = 1.0  # long enough for two retransmissions
_MIN_RTT = struct.Struct("148xI")  # tcpi_min_rtt of struct tcp_info, in microseconds
_ATTEMPTS = 2


def probe_links(unit: str, reach: Reach) -> list[Link]:
    """Test the paths to the members whose Raft port is open."""
    closed = {failed["address"] for failed in reach["failed"] if failed["purpose"] == RAFT}
    ports = {str(ipaddress.ip_address(host_of(peer))): port_number(peer) for peer in read_peers(unit).values()}
    addresses = [address for address in ports if address not in closed]
    with concurrent.futures.ThreadPoolExecutor(len(addresses) or 1) as pool:
        return [link for link in pool.map(lambda address: probe_link(address, ports[address]), addresses) if link]


def probe_link(address: str, port: int) -> Link | None:
    """Return None if no connection can be opened."""
    try:
        for _attempt in range(_ATTEMPTS):
            with socket.create_connection((address, port), timeout=_TIMEOUT_S) as sock:
                is_delivered = _deliver(sock)
                link: Link = {"address": address, "rtt_ms": _read_rtt_ms(sock), "drops_large_packets": not is_delivered}
            # On a long path, the acknowledgement may only be late.
            if is_delivered or 4 * (link["rtt_ms"] or 0) > 1000 * _TIMEOUT_S:
                return {**link, "drops_large_packets": False}
        # A host that has just failed acknowledges nothing either.
        socket.create_connection((address, port), timeout=_TIMEOUT_S).close()
    except OSError:
        return None
    return link


def _deliver(sock: socket.socket) -> bool:
    """Return whether the other host has acknowledged any part of the request."""
    sock.sendall(_REQUEST)
    with contextlib.suppress(socket.timeout):
        sock.recv(4096)
        return True
    (unacknowledged,) = struct.unpack("i", fcntl.ioctl(sock, termios.TIOCOUTQ, bytes(4)))
    if unacknowledged < len(_REQUEST):
        return True
    # Otherwise the kernel would keep sending the request after the close.
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    return False


def _read_rtt_ms(sock: socket.socket) -> float | None:
    info = sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _MIN_RTT.size)
    if len(info) < _MIN_RTT.size:
        return None
    (micros,) = _MIN_RTT.unpack(info)
    return None if micros == 0xFFFFFFFF else float(micros / 1000)
