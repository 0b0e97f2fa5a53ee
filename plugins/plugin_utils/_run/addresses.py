# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse addresses, and find the private IP address of a member that the inventory names by DNS name."""

from __future__ import annotations

import ipaddress
import typing as t
from collections import Counter
from collections.abc import Mapping, Sequence
from urllib.parse import SplitResult, urlsplit

from ...module_utils._system.errors import HaError

if t.TYPE_CHECKING:
    from netaddr import IPNetwork  # optional at run time


def is_address(text: str) -> bool:
    """Return whether a text is an IP address, and not a name."""
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def found_on_hosts(interfaces: Mapping[str, Sequence[str]], configured: Mapping[str, str]) -> dict[str, str]:
    """Return the private address of each host that has exactly one candidate.

    ``interfaces``: addresses of all hosts that were read, as ``10.0.0.2/24``. ``configured``: addresses from the
    inventory. If all hosts have a network in common, only addresses in it are candidates. Otherwise, as on clouds that
    route every address, all private addresses of a host are.
    """
    networks = {name: [_network(text) for text in texts] for name, texts in interfaces.items()}
    # An address that several hosts have belongs to a container bridge.
    counts = Counter(address.ip for addresses in networks.values() for address in addresses)
    fitting: dict[str, list[IPNetwork]] = {}
    for name, addresses in networks.items():
        private = [address for address in addresses if _is_private(address) and counts[address.ip] == 1]
        fitting[name] = (
            [address for address in addresses if str(address.ip) == configured[name]]
            if name in configured
            else [address for address in private if address.version == 4] or private
        )
    common = set.intersection(*({address.cidr for address in addresses} for addresses in fitting.values()))
    if common:
        fitting = {name: [one for one in addresses if one.cidr in common] for name, addresses in fitting.items()}
    return {name: str(addresses[0].ip) for name, addresses in fitting.items() if len(addresses) == 1}


def _network(text: str) -> IPNetwork:
    try:
        from netaddr import IPNetwork
    except ImportError as exc:
        raise HaError(
            "The Python package netaddr is not installed on this controller. It is needed to find the private "
            "addresses of members with DNS names. Install it with pip install netaddr, or set evnode_address."
        ) from exc
    return IPNetwork(text)


def _is_private(address: IPNetwork) -> bool:
    return bool(address.ip.is_ipv4_private_use() or address.ip.is_ipv6_unique_local())


def is_loopback(host: str) -> bool:
    """Return whether an address is reachable only from the host itself."""
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def endpoint(address: str) -> SplitResult:
    """Return the parts of a URL, or of a bare host:port."""
    return urlsplit(address if "//" in address else f"//{address}")


def host_and_port(address: str) -> tuple[str, int] | tuple[()]:
    """Return the host and port of a URL or a bare host:port, or an empty tuple if one of them is missing."""
    parsed = endpoint(address.strip())
    try:
        port = parsed.port or {"http": 80, "https": 443, "ws": 80, "wss": 443}.get(parsed.scheme)
    except ValueError:
        port = None
    return (parsed.hostname, port) if parsed.hostname and port else ()
