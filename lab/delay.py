# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delay packets between hosts, to simulate the latency between data centres.

The switch drops the packets, and a thread forwards them later. Unlike `tc netem`, this needs no kernel module.
"""

from __future__ import annotations

import contextlib
import heapq
import json
import select
import socket
import threading
import time
from collections.abc import Iterator
from itertools import count
from pathlib import Path

from lab import network
from lab.settings import Settings
from lab.shell import run

# Constants from packet(7) that Python does not define.
_SOL_PACKET, _PACKET_VNET_HDR = 263, 15
_VNET_HEADER = 10
"""Size of the header before each frame. It carries the sender's checksum and segmentation offload requests."""
_MAX_FRAME_BYTES = 1 << 17
_TABLE = "delay"


@contextlib.contextmanager
def between_hosts(lab: Settings, seconds: float) -> Iterator[None]:
    """Delay every packet between two hosts by `seconds`. Traffic to and from the lab machine is not delayed."""
    if not seconds:
        yield
        return
    relay = _Relay(lab, seconds)
    relay.start()
    ports = ", ".join(f'"{host.port}"' for host in lab.hosts)
    try:
        _set_rules(lab, f"iifname {{ {ports} }} oifname {{ {ports} }} drop")
        yield
    finally:
        _set_rules(lab, "")
        relay.stop()


def _set_rules(lab: Settings, rule: str) -> None:
    chain = f"  chain forward {{\n    type filter hook forward priority 2; {rule}\n  }}\n" if rule else ""
    text = f"table bridge {_TABLE}\ndelete table bridge {_TABLE}\ntable bridge {_TABLE} {{\n{chain}}}\n"
    run(["ip", "netns", "exec", lab.switch_netns, "nft", "-f", "-"], stdin=text)


class _Relay(threading.Thread):
    def __init__(self, lab: Settings, seconds: float) -> None:
        super().__init__(daemon=True, name="delay")
        self._lab, self._seconds, self._stopped = lab, seconds, threading.Event()
        self._ports: dict[bytes, socket.socket] = {}
        """The socket on each host's switch port, by the host's MAC address."""
        with network.inside(Path("/run/netns") / lab.switch_netns):
            for host in lab.hosts:
                port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
                port.setsockopt(_SOL_PACKET, _PACKET_VNET_HDR, 1)
                port.bind((host.port, 0))
                self._ports[_mac_address(host.netns)] = port

    def run(self) -> None:
        waiting: list[tuple[float, int, socket.socket, bytes]] = []
        numbers, ports = count(), list(self._ports.values())
        names = {port: port.getsockname()[0] for port in ports}
        cuts, read_at = set[frozenset[str]](), 0.0
        while not self._stopped.is_set():
            # These packets bypass the switch's rules for partitions.
            if time.monotonic() > read_at + 0.1:
                cuts, read_at = set(map(frozenset, network.cuts(self._lab))), time.monotonic()
            timeout = min(0.1, max(0.0, waiting[0][0] - time.monotonic())) if waiting else 0.1
            for source in select.select(ports, [], [], timeout)[0]:
                frame, (_port, _protocol, direction, *_card) = source.recvfrom(_MAX_FRAME_BYTES)
                if direction == socket.PACKET_OUTGOING:
                    continue
                receiver = self._ports.get(frame[_VNET_HEADER : _VNET_HEADER + 6])
                # Multicast addresses, as used by ARP, have the lowest bit set. Other unknown ones are the lab
                # machine's.
                to_all = frame[_VNET_HEADER] & 1
                for target in [receiver] if receiver else ports if to_all else []:
                    if target is not source and not any(cut <= {names[source], names[target], "*"} for cut in cuts):
                        heapq.heappush(waiting, (time.monotonic() + self._seconds, next(numbers), target, frame))
            while waiting and waiting[0][0] <= time.monotonic():
                _due, _number, target, frame = heapq.heappop(waiting)
                with contextlib.suppress(OSError):  # the host was turned off
                    target.send(frame)
        for port in ports:
            port.close()

    def stop(self) -> None:
        self._stopped.set()
        self.join()


def _mac_address(netns: str) -> bytes:
    (link,) = json.loads(run(["ip", "-n", netns, "-json", "link", "show", "eth0"]).stdout)
    return bytes.fromhex(link["address"].replace(":", ""))
