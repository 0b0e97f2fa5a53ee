# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the IP addresses of this host, and whether it can listen on IPv6."""

from __future__ import annotations

import contextlib
import ipaddress
import socket
import typing as t

from .errors import HaError
from .json_text import parse_json
from .process import Runner
from .process import run as _run


def has_ipv6_stack() -> bool:
    """Return false if the kernel was booted without IPv6. A host that only lacks addresses can still listen."""
    try:
        socket.socket(socket.AF_INET6).close()
    except OSError:
        return False
    return True


def list_local_addresses(run: Runner = _run) -> list[ipaddress.IPv4Address | ipaddress.IPv6Address]:
    return [ipaddress.ip_address(entry["local"]) for entry in _read_addresses(run)]


def interface_addresses(*, run: Runner = _run) -> list[str]:
    """Return the addresses of this host with their prefix lengths, such as ``10.0.0.2/24``; none on an error."""
    with contextlib.suppress(HaError, ValueError):
        return [f"{entry['local']}/{entry['prefixlen']}" for entry in _read_addresses(run)]
    return []


def _read_addresses(run: Runner) -> list[t.Any]:
    links = parse_json(run(["ip", "-json", "address"]).stdout.encode() or b"[]")
    return [entry for link in links for entry in link.get("addr_info") or []]
