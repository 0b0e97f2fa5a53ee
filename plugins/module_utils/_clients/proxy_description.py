# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive a member's proxy from the plan and the reading of its host, alike on the controller and on that host."""

from __future__ import annotations

import ipaddress

from .._proxy.client_proxy import Proxy
from .._system.errors import HaError, printable
from .._types.clients import ProxyHost, ProxySpec
from .proxy_sockets import list_rpc_addresses


def describe_proxy(spec: ProxySpec, host: ProxyHost, own_address: str, *, has_execution_client: bool) -> Proxy:
    """Return the proxy without its UID. While nothing listens on a port, its recorded addresses stay."""
    recorded = host["recorded"]
    listening = {port["port"]: port["addresses"] for port in host["ports"] or ()}
    intercepted = [
        (_parse_address(address), port)
        for port in spec["ports"]
        for address in listening.get(port) or [address for address, each in recorded["listeners"] if each == port]
    ]
    members = {name: _parse_address(address) for name, address in sorted(spec["members"].items())}
    # A member that is down or being removed is not read, and may have been renamed.
    names = {address: name for name, address in members.items()}
    kept = {names.get(recorded["members"][old], old): relay for old, relay in recorded["relays"].items()}
    relays = {**kept, **spec["relays"]} if spec["relays"] else spec["relays"]
    routes_local = host["local"]["can_route"] and not spec["is_peered"]
    own_address = _parse_address(own_address)
    rpc = spec.get("rpc")
    return Proxy(
        intercepted,
        host["relay"]["port"],
        spec["watch_port"],
        members,
        own_address,
        has_execution_client=has_execution_client,
        is_peered=spec["is_peered"],
        routes_local=routes_local,
        node_uid=host["local"]["node_uid"] if routes_local else None,
        relays={name: relay for name, relay in sorted(relays.items()) if name in members},
        rpc_port=rpc["port"] if rpc else 0,
        rpc_addresses=list_rpc_addresses(rpc, own_address, has_ipv6=host["has_ipv6"]) if rpc else [],
    )


def _parse_address(address: str) -> str:
    """Other members report them, and HAProxy would read anything else as configuration."""
    try:
        return str(ipaddress.ip_address(address.partition("%")[0]))
    except ValueError:
        raise HaError(f"'{printable(address)}' is not an IP address. Check evnode_address of each member") from None
