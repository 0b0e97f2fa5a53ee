# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure round-trip times (RTT) to all peers in parallel, and check that MTU-sized packets arrive."""

from __future__ import annotations

import concurrent.futures
import socket
import time
import typing as t
from collections.abc import Sequence

from .._system.process import ProcessError, Runner
from .._system.process import run as _run
from .port import Target, connect

# The kernel retransmits a lost SYN after one second, so a connect that takes longer counts as lost.
_TIMEOUT_S = 0.9
_MAX_UNANSWERED_ROUNDS = 3
_MAX_MTU = 9216
_MAX_MTU_PROBES = 4


def measure(
    peers: Sequence[Target], *, count: int, interval: float, timeout: float = _TIMEOUT_S
) -> list[dict[str, t.Any]]:
    """Return RTT statistics for every peer, from ``count`` connects. A peer that never responded has a ``reason``.

    A refused connect also takes one round trip, so it counts as a sample.
    """
    times: list[list[float]] = [[] for _peer in peers]
    reasons: dict[int, str] = {}
    active = list(range(len(peers)))
    for attempt in range(count):
        if not active:
            break
        begin = time.monotonic()
        for index, result in zip(active, connect([peers[index] for index in active], timeout=timeout)):
            if result["ms"] is None:
                reasons[index] = result["reason"]
            else:
                times[index].append(result["ms"])
        if attempt + 1 == _MAX_UNANSWERED_ROUNDS:
            active = [index for index in active if times[index]]
        time.sleep(max(0.0, interval - (time.monotonic() - begin)))
    with concurrent.futures.ThreadPoolExecutor(len(peers) or 1) as pool:
        sizes = pool.map(lambda peer, samples: probe_mtu(peer.address) if samples else (None, None), peers, times)
        return [
            {
                "peer": peer.peer,
                "address": peer.address,
                **summarize(samples, count),
                **({} if samples else {"reason": f"port {peer.port} of {peer.address}: {reasons.get(index)}"}),
                "mtu": mtu,
                "full_size": answered,
            }
            for index, (peer, samples, (mtu, answered)) in enumerate(zip(peers, times, sizes))
        ]


def summarize(times: Sequence[float], sent: int) -> dict[str, t.Any]:
    """Summarize round-trip times in milliseconds. Jitter is the mean difference between consecutive samples."""
    counts: dict[str, t.Any] = {"sent": sent, "received": len(times), "loss": round(1 - len(times) / sent, 4)}
    if not times:
        return {**counts, "min_ms": None, "avg_ms": None, "max_ms": None, "jitter_ms": None}
    steps = [abs(later - earlier) for earlier, later in zip(times, times[1:])]
    values = {
        "min_ms": min(times),
        "avg_ms": sum(times) / len(times),
        "max_ms": max(times),
        "jitter_ms": sum(steps) / len(steps) if steps else 0.0,
    }
    return {**counts, **{name: round(value, 3) for name, value in values.items()}}


def probe_mtu(address: str, run: Runner = _run) -> tuple[int | None, bool | None]:
    """Return the MTU of the route to a peer, and whether a ping of that size gets a reply.

    On a route that silently drops large packets, connections open and then hang. A router that reports its MTU is
    harmless, because the kernel then sends smaller packets. Both values are None if no ping gets a reply.
    """

    def ping(*size: str) -> bool:
        argv = ["ping", "-n", "-q", "-c", "1", "-i", "0.2", "-w", "1", "-M", "do", *size, address]
        return run(argv, timeout=5).rc == 0

    size = None
    try:
        if ping():
            for _attempt in range(_MAX_MTU_PROBES):
                before, size = size, _route_mtu(address)
                if size is None:
                    break
                if size == before:
                    return size, False
                if ping("-s", str(size - (48 if ":" in address else 28))):
                    return size, True
    except ProcessError:
        return None, None  # ping is not installed
    return size, None


def _route_mtu(address: str) -> int | None:
    """Return the MTU of the route to an address, capped at the jumbo frame size; None if there is no route."""
    is_ipv6 = ":" in address
    with socket.socket(socket.AF_INET6 if is_ipv6 else socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect((address, 9))
            # IPV6_MTU and IP_MTU, for which Python has no constants.
            mtu = probe.getsockopt(*((socket.IPPROTO_IPV6, 24) if is_ipv6 else (socket.IPPROTO_IP, 14)))
        except OSError:
            return None
    return min(mtu, _MAX_MTU)
