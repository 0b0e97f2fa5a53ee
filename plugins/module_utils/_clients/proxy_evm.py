# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render the client proxy's routes and backends for execution clients. docs/design/clients.md explains them."""

from __future__ import annotations

import os

from .._member import client_proxy
from .._member.client_proxy import BACKEND, OWN_CLIENT_BACKEND, Proxy, stats_socket_path
from .._node.quorum import quorum
from .._system.host_port import bracket_host, join_address
from .proxy_servers import (
    HOLD,
    RETRY_MS,
    TRACKING,
    check_watch_service,
    define_has_leader,
    describe_target,
    is_up,
    is_usable,
    list_servers,
    prefer_leader,
)

WEBSOCKETS, LAST_LEADER, GATE = "websockets", "last-leader", "gate"
IS_WEBSOCKET = "{ req.hdr(upgrade) -i websocket }"
_USABLE, _CURRENT, _ALIVE = "client-usable", "client-current", "client-alive"
_COMMITTED, _POLLS = "client-committed", "filter-polls"
_WATCH_PORTS, _CLIENT_PORTS = "watch-ports", "client-ports"
MEMBER_BACKEND_IDS = {BACKEND: 3, WEBSOCKETS: 4, LAST_LEADER: 5}
"""The backends with a server for each member. The state files on hosts have these numbers, so they must not change."""
DOWN_AT_START = {_USABLE: 900, _CURRENT: 901, GATE: 902, _COMMITTED: 903}
"""The backends whose only server, this member, must not count as up before its first check; with their numbers."""
_LAST_LEADER_S = 30
_NEWEST, _NEWEST_ADDRESS = "proc.last_leader", "proc.last_leader_address"
"""The state backend and the address of the newest leader. An earlier one may have an abandoned block."""
_BRIDGE_RESTART = "fall 30"
_FROZEN_CHECKS = 9
"""One per second. They bridge a restart too, and follow the 15 s after which the watch service reports a freeze."""
_HAS_STATE = (
    "eth_(newFilter|newBlockFilter|newPendingTransactionFilter|getFilterChanges|getFilterLogs|uninstallFilter)"
    "|admin_nodeInfo"
)


def _has_quorum(backend: str, proxy: Proxy) -> str:
    return f"nbsrv({backend}) ge {quorum(len(proxy.members)) - 1}"


def _last_leader_state(number: int) -> str:
    return f"{LAST_LEADER}-state-{number}"


def define_last_leader(proxy: Proxy) -> list[str]:
    """Return the ACLs that ``can_use_last_leader`` refers to."""
    lines = [f"    acl has_last_leader {is_usable(_last_leader_state(each))}" for each in range(len(proxy.members))]
    return [*lines, f"    acl is_newest_unusable var({_NEWEST}),nbsrv eq 0"]


def can_use_last_leader(proxy: Proxy) -> str:
    """Return the condition under which the last leader can take requests and pass them on."""
    return f"has_last_leader !is_newest_unusable {{ {_has_quorum(_WATCH_PORTS, proxy)} }}"


def remember_leader(proxy: Proxy) -> list[str]:
    return [
        f"    http-request set-var({variable}) str({value}) if {{ {is_up(BACKEND, address)} }}"
        for number, address in enumerate(proxy.members.values() if proxy.is_peered else ())
        for variable, value in ((_NEWEST, _last_leader_state(number)), (_NEWEST_ADDRESS, address))
    ]


def prefer_newest(proxy: Proxy, servers: dict[str, str]) -> list[str]:
    """``servers``: their names by member address."""
    return [
        f"    use-server {servers[address]} if {{ var({_NEWEST}) -m str {_last_leader_state(number)} }}"
        for number, address in enumerate(proxy.members.values())
        if address in servers
    ]


def is_serving(proxy: Proxy) -> str:
    """Return the condition under which this member's client takes the requests of other members."""
    if not proxy.is_peered:
        return is_up(BACKEND, proxy.address)
    return is_usable(_last_leader_state(list(proxy.members.values()).index(proxy.address)))


def _calls(methods: str) -> str:
    return f"""req.body -m reg '"method"[[:space:]]*:[[:space:]]*"({methods})"'"""


def route_to_own_client(proxy: Proxy) -> list[str]:
    """A filter call waits for this member's client, because no other knows the filter.

    A WebSocket waits only while that client may recover: at the leader, it would end with the next leader change.

    A poll also waits for a committed head. reth's filters remember only a height, so they would skip the block that
    replaces an abandoned one.
    """
    is_early = f"!{{ {is_usable(_COMMITTED)} }} is_poll"
    return [
        f"    acl has_state {_calls(_HAS_STATE)}",
        f"    acl is_poll {_calls('eth_getFilterChanges')}",
        *(f"    use_backend {_POLLS}-{port} if {{ dst_port {port} }} {is_early}" for port in proxy.ports),
        *(
            f"    use_backend {OWN_CLIENT_BACKEND}-{port} if {{ dst_port {port} }} {condition}"
            for port in proxy.ports
            for condition in ("has_state", f"{IS_WEBSOCKET} {{ {is_up(_USABLE, proxy.address)} }}")
        ),
    ]


def render_own_client(proxy: Proxy, port: int) -> list[str]:
    target = describe_target(proxy, proxy.address)
    if port in proxy.loopback_ports:
        target = join_address(proxy.service_address(port), port)
    return [
        f"backend {OWN_CLIENT_BACKEND}-{port}",
        *TRACKING,
        f"    server {proxy.address} {target} track {GATE}/{proxy.address} on-marked-down shutdown-sessions",
        HOLD,
        "",
        "# No shutdown-sessions: the response to a poll cannot be fetched again.",
        f"backend {_POLLS}-{port}",
        *TRACKING,
        f"    server {proxy.address} {target} track {_COMMITTED}/{proxy.address}",
        HOLD,
    ]


def end_if_frozen(name: str, address: str, target: str, condition: str) -> list[str]:
    """Return a second server for a client, whose requests end if that client freezes and its member does not lead.

    The first cannot have that option: it goes down at each leader change, with held and long requests attached.
    """
    return [
        f"    use-server {name}-direct if {{ {condition} }}",
        f"    server {name}-direct {target} weight 0 no-check track {_ALIVE}/{address}"
        " on-marked-down shutdown-sessions",
    ]


def list_direct_clients(proxy: Proxy) -> list[str]:
    """Return the members whose clients this proxy connects to. It reaches the others through their proxies."""
    if not proxy.has_execution_client:
        return []
    return list(proxy.members.values()) if proxy.is_peered else [proxy.address]


def render_websockets(proxy: Proxy) -> list[str]:
    addresses, servers = list(proxy.members.values()), list_servers(proxy)
    servers[addresses.index(proxy.address)] += f" no-check track {GATE}/{proxy.address}"
    return [
        "# An execution client outlives its node's leadership. The delay bridges a restart of the watch service.",
        f"backend {WEBSOCKETS}",
        f"    id {MEMBER_BACKEND_IDS[WEBSOCKETS]}",
        *check_watch_service(
            proxy, client_proxy.LAST_LEADER_ROUTE, f"{_BRIDGE_RESTART} on-marked-down shutdown-sessions"
        ),
        *prefer_leader(addresses),
        *servers,
        HOLD,
    ]


def render_last_leader(proxy: Proxy) -> list[str]:
    options = f"fall {_LAST_LEADER_S * 1000 // RETRY_MS}"
    lines = [
        "# Held requests are released out of order, and a pool drops transactions that are far ahead of their nonce.",
        "# So between two leaders they go to the last one, which passes them on. Other clients could be behind.",
        f"backend {LAST_LEADER}",
        f"    id {MEMBER_BACKEND_IDS[LAST_LEADER]}",
        *check_watch_service(proxy, client_proxy.LAST_LEADER_ROUTE, options),
        "    # A retry ignores use-server, so an earlier leader must stop being usable.",
        f"    http-check send hdr {client_proxy.SUPERSEDED_HEADER} %[srv_name,strcmp({_NEWEST_ADDRESS}),bool]",
        *(f"{server} observe layer4 error-limit 1 on-error mark-down" for server in list_servers(proxy)),
        HOLD,
        *prefer_newest(proxy, {address: f"{address}-direct" for address in proxy.members.values()}),
    ]
    for number, address in enumerate(proxy.members.values()):
        lines += end_if_frozen(address, address, describe_target(proxy, address), is_usable(_last_leader_state(number)))
    return lines


def _watch(backend: str, route: str, proxy: Proxy, addresses: list[str], options: str, interval_ms: int) -> list[str]:
    return [
        f"backend {backend}",
        *([f"    id {DOWN_AT_START[backend]}"] if backend in DOWN_AT_START else []),
        *check_watch_service(proxy, route, options, interval_ms),
        *(f"    server {address} {bracket_host(address)}:+0" for address in addresses),
    ]


def _connect_to_others(backend: str, proxy: Proxy, ports: dict[str, int]) -> list[str]:
    """Two failures take up to 1.2 s, and a member that is cut off has 3 s to stop taking requests."""
    return [
        f"backend {backend}",
        f"    default-server check inter {RETRY_MS}ms rise 1 fall 2",
        *(
            f"    server {address} {join_address(address, ports[name])} source {bracket_host(proxy.address)}:0"
            for name, address in proxy.members.items()
            if address != proxy.address and name in ports
        ),
    ]


def render_checks(unit: str, proxy: Proxy, *, has_local_filters: bool) -> list[list[str]]:
    """Return the backends that get no requests, and only have a state."""
    own, route = [proxy.address], client_proxy.LAST_LEADER_ROUTE
    entry_ports = {name: ports[0] for name in proxy.members if (ports := proxy.entry_ports(name))}
    sections = [
        _connect_to_others(_WATCH_PORTS, proxy, dict.fromkeys(proxy.members, proxy.watch_port)),
        _connect_to_others(_CLIENT_PORTS, proxy, entry_ports),
        _watch(_ALIVE, client_proxy.ALIVE_ROUTE, proxy, list_direct_clients(proxy), f"fall {_FROZEN_CHECKS}", 1000),
    ]
    if has_local_filters:
        route = client_proxy.OWN_CLIENT_ROUTE
        sections.append(_watch(_CURRENT, client_proxy.CURRENT_ROUTE, proxy, own, "fall 1", 500))
        sections.append(_watch(_COMMITTED, client_proxy.COMMITTED_ROUTE, proxy, own, "fall 1", 200))
    sections.append(_watch(_USABLE, route, proxy, own, _BRIDGE_RESTART, RETRY_MS))
    for number, address in enumerate(proxy.members.values() if proxy.is_peered else ()):
        sections.append(
            [
                f"backend {_last_leader_state(number)}",
                *TRACKING,
                f"    server {address} {bracket_host(address)}:+0 track {LAST_LEADER}/{address}",
            ]
        )
    return [*sections, *_render_gate(unit, proxy, has_local_filters=has_local_filters)]


def _render_gate(unit: str, proxy: Proxy, *, has_local_filters: bool) -> list[list[str]]:
    """Only a failed check closes open connections. So HAProxy checks a page of its own, which combines other checks."""
    path = os.path.join(os.path.dirname(stats_socket_path(unit)), GATE)
    is_open = f"is_connected {{ {is_usable(_USABLE)} }}"
    resumption = []
    if has_local_filters:
        is_open += " may_resume"
        resumption = [
            "    # After a partition, the client's head may be an abandoned block.",
            f"    acl may_resume {is_up(GATE, proxy.address)}",
            f"    acl may_resume {is_usable(_CURRENT)}",
        ]
    was_usable = f"{{ {is_up(_USABLE, proxy.address)} }}"
    page = [
        "# Whether this member's execution client takes new WebSockets (200), keeps the open ones (404), or neither.",
        f"frontend {GATE}-page",
        f"    bind '{path}' mode 600",
        *define_has_leader("is_connected", proxy),
        f"    acl is_connected {_has_quorum(_WATCH_PORTS, proxy)}",
        *resumption,
        *remember_leader(proxy),  # also while no client sends anything
        f"    http-request return status 200 if {is_open}",
        f"    http-request return status 404 if is_connected {was_usable}",
        "    # A run can restart all watch services at once.",
        f"    http-request return status 404 if {{ {_has_quorum(_CLIENT_PORTS, proxy)} }} {was_usable}",
        "    http-request return status 503",
    ]
    check = [
        f"backend {GATE}",
        f"    id {DOWN_AT_START[GATE]}",
        *TRACKING,
        f"    server {proxy.address} 'unix@{path}' check inter 200ms rise 1 fall 2",
    ]
    return [page, check]
