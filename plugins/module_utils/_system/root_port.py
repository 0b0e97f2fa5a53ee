# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Privileged source ports, which prove that root opened a connection."""

from __future__ import annotations

import errno
import random
import socket
import threading

PORTS = range(600, 1024)
"""Only root can bind ports below 1024 on Linux, and its NAT maps a port in this range to another in this range."""
_SERVICES_LOCK = threading.Lock()
"""All threads share the buffer in which ``getservbyport`` returns its result."""


def bind(address: str) -> socket.socket:
    """Return a TCP socket bound to the local IP ``address`` and a free port in ``PORTS``.

    Ports listed in /etc/services are skipped, because their service may start at any time.
    """
    for port in random.sample(PORTS, len(PORTS)):
        if _has_service(port):
            continue
        sock = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_STREAM)
        try:
            sock.bind((address, port))
            return sock
        except OSError as exc:
            sock.close()
            if exc.errno != errno.EADDRINUSE:
                raise
    raise OSError(errno.EADDRINUSE, f"no port from {PORTS.start} to {PORTS.stop - 1} is free at {address}")


def _has_service(port: int) -> bool:
    try:
        with _SERVICES_LOCK:
            return bool(socket.getservbyport(port, "tcp"))
    except OSError:
        return False
