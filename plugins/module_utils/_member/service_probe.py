# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Send a harmless request to the application, through the client proxy or directly. Nothing here needs root."""

from __future__ import annotations

import concurrent.futures
import re
import time

from .._system import socket_priority
from .client_proxy import ERROR_HEADER, PROBE_AGENT, Proxy

SLOW_S = 15.0
"""Without an answer for this long, ``status`` and the metrics report that clients are not served."""
OUTAGE_S = 60.0
"""Without an answer for this long, the health path fails, and self-repair transfers leadership."""
_REQUEST = f"OPTIONS / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: {PROBE_AGENT}\r\nConnection: close\r\n\r\n".encode()
_FROM_PROXY = re.compile(f"^{ERROR_HEADER}:".encode(), re.IGNORECASE | re.MULTILINE)
_MAX_HEAD_BYTES = 1 << 16


def is_answered(proxy: Proxy, port: int, priority: int, timeout: float) -> bool:
    """Return whether the application responds, with any status. ``priority``: one of ``socket_priority``."""
    deadline, head = time.monotonic() + timeout, b""
    try:
        with socket_priority.connect(proxy.service_address(port), port, priority, timeout) as sock:
            sock.sendall(_REQUEST)
            while b"\r\n\r\n" not in head and len(head) < _MAX_HEAD_BYTES:
                sock.settimeout(max(deadline - time.monotonic(), 0))
                if not (chunk := sock.recv(_MAX_HEAD_BYTES)):
                    break
                head += chunk
    except OSError:
        return False
    return head.startswith(b"HTTP/") and not _FROM_PROXY.search(head)


def list_unanswered_ports(proxy: Proxy, priority: int) -> list[int]:
    with concurrent.futures.ThreadPoolExecutor(len(proxy.ports) or 1) as pool:
        answers = pool.map(lambda port: is_answered(proxy, port, priority, SLOW_S), proxy.ports)
        return [port for port, answer in zip(proxy.ports, answers) if not answer]
