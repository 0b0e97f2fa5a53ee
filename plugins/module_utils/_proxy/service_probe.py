# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Send a harmless request to the application, through the client proxy or directly. Nothing here needs root."""

from __future__ import annotations

import concurrent.futures
import re

from .._node.http_client import exchange
from .client_proxy import ERROR_HEADER, PROBE_AGENT, Proxy

SLOW_S = 15.0
"""Without an answer for this long, ``status`` and the metrics report that clients are not served."""
OUTAGE_S = 60.0
"""Without an answer for this long, the health path fails, and self-repair transfers leadership."""
PADDING = {f"X-Evnode-Padding-{number}": "x" * 3100 for number in range(3)}
"""Headers that fill a packet, also a jumbo frame. A server could respond before it has read a body."""
_HEADERS = {"Host": "localhost", "User-Agent": PROBE_AGENT, "Connection": "close", **PADDING}
_REQUEST = "\r\n".join(["OPTIONS / HTTP/1.1", *(f"{name}: {text}" for name, text in _HEADERS.items()), "", ""]).encode()
_FROM_PROXY = re.compile(f"^{ERROR_HEADER}:".encode(), re.IGNORECASE | re.MULTILINE)
_MAX_HEAD_BYTES = 1 << 16


def is_answered(proxy: Proxy, port: int, priority: int, timeout: float) -> bool:
    """Return whether the application responds, with any status. ``priority``: one of ``socket_priority``."""
    try:
        head = exchange(
            proxy.service_address(port),
            port,
            _REQUEST,
            timeout=timeout,
            max_bytes=_MAX_HEAD_BYTES,
            priority=priority,
            is_enough=lambda reply: b"\r\n\r\n" in reply,
        )
    except OSError:
        return False
    return head.startswith(b"HTTP/") and not _FROM_PROXY.search(head)


def list_unanswered_ports(proxy: Proxy, priority: int) -> list[int]:
    with concurrent.futures.ThreadPoolExecutor(len(proxy.ports) or 1) as pool:
        answers = pool.map(lambda port: is_answered(proxy, port, priority, SLOW_S), proxy.ports)
        return [port for port, answer in zip(proxy.ports, answers) if not answer]
