# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of a chain's client proxy, and the record of what it intercepts."""

from __future__ import annotations

import hashlib
import ipaddress
import typing as t

from .._records.store import Record
from .._system.nftables import table_name
from .._system.paths import PROXY_DIR
from .._system.service_names import PROXY, service_name
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from .._types.clients import ProxySpec, Relay, RpcPort

RUN_DIR = TrustedPath("/run")
HAPROXY_PLACEHOLDER = "/path/to/haproxy"
"""It stands for the host's own binary in the rendered unit."""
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
BACKEND = "leader"


class Proxy(t.NamedTuple):
    """A member's proxy."""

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
    """Its account. None for an outdated proxy, which runs until the stage clients replaces it."""
    routes_local: bool = False
    """Whether it intercepts programs on this host."""
    node_uid: int | None = None
    """The account of a node that calls its execution client at an intercepted port."""
    relays: t.Mapping[str, Relay] = {}
    """How each member's proxy is reached for a port that listens on loopback only."""
    rpc_port: int = 0
    """The port at which it serves other hosts as it serves this one at its own port, 0 for none."""
    rpc_addresses: t.Sequence[str] = ()

    @property
    def rpc(self) -> RpcPort | None:
        return {"port": self.rpc_port, "is_private": self.address in self.rpc_addresses} if self.rpc_port else None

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


class Routes(t.NamedTuple):
    """What HAProxy was configured with. It is written before the ports are intercepted, unlike ``Proxy``."""

    has_local_filters: bool
    websocket_port: int | None = None
    """The port in the execution client's flags for WebSockets, None if they have not been read."""

    def choose_ports(self, ports: t.Sequence[int]) -> tuple[int, int]:
        """Return the ports to which the proxy's own port leads: for HTTP, and for a WebSocket."""
        websockets = self.websocket_port if self.websocket_port in ports else None
        return min(set(ports) - {websockets} or ports), websockets or max(ports)


PROXY_RECORD, ROUTES = Record("proxy.json", Proxy, mode=0o644), Record("routes.json", Routes, mode=0o644)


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


def server_state_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), "all-down.state")


def socket_unit(unit: str) -> str:
    return f"{service_name(PROXY, unit)}.socket"


def read_routes(unit: str) -> Routes:
    return ROUTES.find(proxy_directory(unit)) or Routes(has_local_filters=False)


def has_local_filters(unit: str) -> bool:
    return read_routes(unit).has_local_filters


def record_path(unit: str) -> TrustedPath:
    return PROXY_RECORD.path(proxy_directory(unit))


def read_proxy(unit: str) -> Proxy | None:
    """Return the proxy that intercepts this chain's client ports, None if there is none.

    A damaged record must not prevent a rollback. ``status`` then misses the proxy, and ``repair`` writes the record.
    """
    return PROXY_RECORD.find(proxy_directory(unit))


def read_current_proxy(unit: str) -> Proxy | None:
    """Return the proxy unless it is outdated, and so cannot be probed."""
    proxy = read_proxy(unit)
    return proxy if proxy and proxy.uid is not None else None
