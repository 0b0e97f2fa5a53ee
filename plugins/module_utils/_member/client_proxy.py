# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of a chain's client proxy, and the record of what it intercepts."""

from __future__ import annotations

import hashlib
import ipaddress
import json
import typing as t

from .._system.files import read_bytes
from .._system.nftables import table_name
from .._system.service_names import PROXY, service_name
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from .._types.clients import ProxySpec, Relay

PROXY_DIR, RUN_DIR = TrustedPath("/etc/evnode-proxy"), TrustedPath("/run")
HEALTH_PATH = "/evnode-proxy-health"
READY, NO_LEADER, NO_ANSWER = "proxy ready", "proxy has no leader", "proxy gets no answer from the leader"
NOT_CURRENT = "proxy has no current execution client"
"""The responses at HEALTH_PATH."""
LAST_LEADER_ROUTE, HEAD_ROUTE, ALIVE_ROUTE = "/last-leader", "/leader-head", "/client-alive"
OWN_CLIENT_ROUTE, CURRENT_ROUTE, COMMITTED_ROUTE = "/client-usable", "/client-current", "/client-committed"
"""The routes of the watch service for its member's execution client."""
SUPERSEDED_HEADER = "X-Evnode-Superseded"
"""In a proxy's check, it is 1 if the newest leader that the proxy has seen is another member."""
KEY_HEADER = "X-Evnode-Proxy-Key"
PROBE_AGENT, ERROR_HEADER = "evnode-probe", "X-Evnode-Proxy-Error"
"""If a proxy itself responds to a request with this user agent, it sets that header."""
BACKEND, OWN_CLIENT_BACKEND = "leader", "own-client"


class Proxy(t.NamedTuple):
    """A member's proxy. A record of version 1.1.0 ends with ``is_peered``."""

    listeners: t.Sequence[tuple[str, int]]
    """The addresses and ports that it intercepts."""
    port: int
    """Its own port."""
    watch_port: int
    members: t.Mapping[str, str]
    """The address of each host that may lead, by its name."""
    address: str
    has_execution_client: bool
    is_peered: bool = False
    """Whether the execution clients are peers, so that any of them can take transactions."""
    uid: int | None = None
    """Its account. None for the proxy of version 1.1.0."""
    routes_local: bool = False
    """Whether it intercepts programs on this host."""
    node_uid: int | None = None
    """The account of a node that calls its execution client at an intercepted port."""
    relays: t.Mapping[str, Relay] = {}
    """How each member's proxy is reached for a port that listens on loopback only."""

    @property
    def ports(self) -> list[int]:
        return sorted({port for _address, port in self.listeners})

    @property
    def loopback_ports(self) -> list[int]:
        return [port for port in self.ports if are_loopback(self.addresses_of(port))]

    @property
    def routes_members(self) -> bool:
        """Whether it intercepts other members too. Their programs and containers have the address of their proxies."""
        return self.uid is not None and not self.is_peered

    def addresses_of(self, port: int) -> list[str]:
        return [address for address, each in self.listeners if each == port]

    def service_address(self, port: int) -> str:
        """Return the address at which the proxy delivers requests for a port while this member leads."""
        return self.addresses_of(port)[0] if port in self.loopback_ports else self.address

    def entry_ports(self, name: str) -> list[int]:
        """Return the ports of a member to which the proxy sends requests."""
        relay = [self.relays[name]["port"]] if name in self.relays else []
        return [*(port for port in self.ports if port not in self.loopback_ports), *relay]

    def source_for(self, address: str) -> str:
        """Return the address from which the proxy connects to a member.

        A drain must refuse the proxy, but not a node that calls its execution client at their host's address. Other
        applications never see a loopback source, because they may trust it.
        """
        if self.has_execution_client and address == self.address:
            return "::1" if ":" in address else "127.0.0.1"
        return self.address


def are_loopback(addresses: t.Iterable[str]) -> bool:
    return all(ipaddress.ip_address(address).is_loopback for address in addresses)


def includes_old_key(relays: t.Mapping[str, Relay]) -> bool:
    return any(relay.get("has_old_key", True) for relay in relays.values())


def is_key_replacement_due(spec: ProxySpec) -> bool:
    """A member that is being removed is not read. It would refuse the new keys, and it may be the leader."""
    return includes_old_key(spec["relays"]) and spec["members"].keys() <= spec["relays"].keys()


def outage_route(port: int) -> str:
    """Return the route of the watch service that exists only while the clients of this port get no answer."""
    return f"/unanswered/{port}"


def proxy_directory(unit: str) -> TrustedPath:
    return join(PROXY_DIR, unit)


def proxy_table(unit: str) -> str:
    return table_name("evnode_proxy_", unit)


def proxy_user(unit: str) -> str:
    """Return the proxy's account, which also names its runtime directory. Both are too short for a unit's name."""
    return service_name(PROXY, hashlib.sha256(unit.encode()).hexdigest()[:8])


def stats_socket_path(unit: str) -> TrustedPath:
    return join(RUN_DIR, proxy_user(unit), "stats")


def config_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), "haproxy.cfg")


def has_local_filters(unit: str) -> bool:
    """Not in the record, because the services of version 1.3.0 fail on an unknown field until they are upgraded."""
    return f"\nbackend {OWN_CLIENT_BACKEND}".encode() in (read_bytes(config_path(unit)) or b"")


def record_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), "proxy.json")


def read_proxy(unit: str) -> Proxy | None:
    """Return the proxy that intercepts this chain's client ports, None if there is none."""
    content = read_bytes(record_path(unit))
    return Proxy(**json.loads(content)) if content else None
