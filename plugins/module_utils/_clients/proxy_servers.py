# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names, server lines and conditions that the backends of the client proxy share."""

from __future__ import annotations

from .._member.client_proxy import BACKEND, Proxy
from .._system.host_port import bracket_host

HOLD_S = 28  # less than the 30 s for which clients are told to wait
RETRY_MS = 300
_PEERED_ACK_TIMEOUT_S = 10
# Only root could listen there, so it refuses. Without any server, HAProxy answers 503 and does not retry.
HOLD = "    server hold 127.0.0.1:1 backup no-check"
_KEEP_ON_404 = "    http-check disable-on-404"
TRACKING = ["    option httpchk", _KEEP_ON_404]
"""HAProxy lets a server track the checks of another backend only if both have these."""


def is_up(backend: str, address: str) -> str:
    """True also for a server that takes no new connections after a 404."""
    return f"srv_is_up({backend}/{address})"


def is_usable(backend: str) -> str:
    """True if a server takes new connections. The backend must not have HOLD, which would count."""
    return f"nbsrv({backend}) gt 0"


def define_has_leader(name: str, proxy: Proxy) -> list[str]:
    return [f"    acl {name} {is_up(BACKEND, address)}" for address in proxy.members.values()]


def limit_unacknowledged(*, may_be_held: bool) -> str:
    """Return the option that ends a request to a host that is gone. HAProxy ignores it in ``default-server``.

    The kernel also counts the time in which another proxy holds a large request, and so does not read it.
    """
    return f"tcp-ut {HOLD_S if may_be_held else _PEERED_ACK_TIMEOUT_S}s"


def describe_target(proxy: Proxy, address: str) -> str:
    """A server has no port, so HAProxy uses the one to which the client has connected."""
    return (
        f"{bracket_host(address)}:+0 source {bracket_host(proxy.source_for(address))}:0"
        f" {limit_unacknowledged(may_be_held=not proxy.is_peered)}"
    )


def list_servers(proxy: Proxy) -> list[str]:
    return [f"    server {address} {describe_target(proxy, address)}" for address in proxy.members.values()]


def check_watch_service(proxy: Proxy, route: str, options: str, interval_ms: int = RETRY_MS) -> list[str]:
    return [
        f"    option httpchk GET {route}",
        _KEEP_ON_404,
        f"    default-server check port {proxy.watch_port} inter {interval_ms}ms rise 1 {options}",
    ]


def prefer_leader(addresses: list[str]) -> list[str]:
    return [f"    use-server {address} if {{ {is_up(BACKEND, address)} }}" for address in addresses]
