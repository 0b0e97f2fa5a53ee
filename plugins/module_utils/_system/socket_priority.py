# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Socket priorities by which the client proxy's rules recognize the collection's own connections on a member.

Accounts cannot tell them apart, because front ends run as root too. A priority needs no privilege, stays with a packet
on loopback, and is never derived from a type of service if it is odd.
"""

from __future__ import annotations

import socket

LOCAL_SERVICE = 5
"""The connection reaches this member's own service."""
LIKE_A_CLIENT = 3
"""The connection is intercepted, even if those of other programs on the member are not."""


def connect(address: str, port: int, priority: int, timeout: float) -> socket.socket:
    """Return a TCP connection to an IP address. Raise OSError."""
    sock = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    try:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_PRIORITY, priority)
        sock.settimeout(timeout)
        sock.connect((address, port))
    except OSError:
        sock.close()
        raise
    return sock
