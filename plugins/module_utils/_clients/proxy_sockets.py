# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sockets on which the client proxy listens. systemd opens them, and passes them to HAProxy in this order."""

from __future__ import annotations

import ipaddress
import typing as t

from .._proxy.client_proxy import Proxy
from .._system.host_port import join_address
from .._types.clients import RpcPort

OWN, RELAY = "own", "relay"
FIRST_DESCRIPTOR = 3  # sd_listen_fds(3)


class ProxySocket(t.NamedTuple):
    """``purpose``: OWN, RELAY, or the intercepted port."""

    purpose: str
    address: str


def list_sockets(proxy: Proxy) -> list[ProxySocket]:
    """A host may have no IPv6. An outdated proxy's rules, which are replaced last, lead to the OWN sockets."""
    has_ipv6 = any(":" in address for address, _port in proxy.listeners)
    own = ["127.0.0.1", *(["::1"] if has_ipv6 else [])]
    # The relay returns requests over IPv4.
    listeners = [*proxy.listeners, *(("127.0.0.1", port) for port in proxy.loopback_ports)]
    intercepting = (ProxySocket(str(port), intercept_address(proxy, address, port)) for address, port in listeners)
    return [
        *(ProxySocket(OWN, join_address(address, proxy.port)) for address in own),
        *dict.fromkeys(intercepting),
        *([ProxySocket(RELAY, join_address(proxy.address, proxy.port))] if proxy.loopback_ports else []),
        *(ProxySocket(OWN, join_address(address, proxy.rpc_port)) for address in proxy.rpc_addresses),
    ]


def list_rpc_addresses(rpc: RpcPort, member_address: str, *, has_ipv6: bool) -> list[str]:
    return [member_address] if rpc["is_private"] else ["0.0.0.0", *(["::"] if has_ipv6 else [])]


def intercept_address(proxy: Proxy, address: str, port: int) -> str:
    """Return the socket that takes the clients of a port, in the family of ``address``. No other host can reach it.

    Each port has its own, because HAProxy takes the destination from before NAT, which can be any port.
    """
    # 100::/64 is the discard prefix (RFC 6666).
    first = ipaddress.ip_address("100::" if ":" in address else "127.93.0.0")
    return join_address(str(first + int(port)), proxy.port)
