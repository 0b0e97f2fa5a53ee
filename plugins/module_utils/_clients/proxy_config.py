# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render the client proxy's HAProxy configuration. docs/design/clients.md#client-proxy explains the routes."""

from __future__ import annotations

from .._member import proxy_key
from .._member.client_proxy import (
    BACKEND,
    ERROR_HEADER,
    HEALTH_PATH,
    KEY_HEADER,
    NO_ANSWER,
    NO_LEADER,
    NOT_CURRENT,
    PROBE_AGENT,
    READY,
    Proxy,
    config_path,
    outage_route,
    proxy_directory,
    stats_socket_path,
)
from .._system.files import read_bytes
from .._system.host_port import bracket_host, join_address
from .._system.paths import MARK
from .._system.trusted_path import TrustedPath, join
from . import proxy_evm
from .proxy_evm import GATE, IS_WEBSOCKET, LAST_LEADER, MEMBER_BACKEND_IDS, WEBSOCKETS
from .proxy_servers import (
    HOLD,
    HOLD_S,
    RETRY_MS,
    TRACKING,
    check_watch_service,
    define_has_leader,
    describe_target,
    is_up,
    is_usable,
    limit_unacknowledged,
    list_servers,
    prefer_leader,
)
from .proxy_sockets import FIRST_DESCRIPTOR, OWN, RELAY, intercept_address, list_sockets

STOP_TIMEOUT_S = 10
MAX_CONNECTIONS = 20000
HAS_KEEPALIVE_OPTIONS = (2, 4, 12)
_BUFFER_BYTES = 65536
_MAX_HOPS = 60  # below the 101 headers that HAProxy accepts
_HOP_HEADER, _PORT_HEADER = "X-Evnode-Proxy", "X-Evnode-Proxy-Port"
_DELAY_DETOURS = [
    "    # While two proxies disagree about the leader, each further hop first waits for one retry.",
    f"    use-server hold if {{ req.hdr_cnt({_HOP_HEADER}) gt 2 }}",
]
_MARK_OWN_RESPONSES = [
    "    # The probe counts any status from the application as an answer, but none from a proxy.",
    f"    http-request set-var(txn.unanswered) bool(true) if {{ req.hdr(user-agent) -m str {PROBE_AGENT} }}",
    "    http-response unset-var(txn.unanswered)",
    f"    http-after-response set-header {ERROR_HEADER} 1 if {{ var(txn.unanswered) -m found }}",
]
_OUTAGE, _FIRST_OUTAGE_ID = "outage", 1000


def server_state_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), "all-down.state")


def exposes_key(unit: str) -> bool:
    """Return whether the installed configuration loads the key and serves the CLI, as that of version 1.2.0 does."""
    config = (read_bytes(config_path(unit)) or b"").decode()
    return "stats socket" in config and proxy_key.key_path(unit) in config


def render_config(unit: str, proxy: Proxy, version: tuple[int, ...], *, has_local_filters: bool = False) -> str:
    clients = _render_clients(proxy, has_local_filters=has_local_filters)
    sections = [_render_global(unit), _render_defaults(version), clients, _render_leader(proxy)]
    if proxy.has_execution_client:
        sections.append(proxy_evm.render_websockets(proxy))
    if proxy.is_peered:
        sections.append(proxy_evm.render_last_leader(proxy))
    if proxy.loopback_ports:
        sections += [_render_relayed(unit, proxy, backend) for backend in _list_backends(proxy)]
        sections += [_render_relay(proxy), *(_render_loopback(proxy, port) for port in proxy.loopback_ports)]
    if has_local_filters:
        sections += [proxy_evm.render_own_client(proxy, port) for port in proxy.ports]
    if proxy.has_execution_client:
        sections += proxy_evm.render_checks(unit, proxy, has_local_filters=has_local_filters)
    sections += [_render_outage(proxy, port) for port in proxy.ports]
    sections.append(_render_stats(unit))
    return "\n".join([MARK, *("\n".join([*lines, ""]) for lines in sections)])


def _list_backends(proxy: Proxy) -> dict[str, str]:
    """Return the backends that choose among the members, each with its condition. The first match applies."""
    backends = {}
    if proxy.has_execution_client:
        backends[WEBSOCKETS] = IS_WEBSOCKET
    if proxy.is_peered:
        backends[LAST_LEADER] = f"!has_leader {proxy_evm.can_use_last_leader(proxy)}"
    return {**backends, BACKEND: "TRUE"}


def _render_global(unit: str) -> list[str]:
    return [
        "global",
        f"    hard-stop-after {STOP_TIMEOUT_S}s",
        "    # It limits the headers, and the size of a held request whose client is seen to give up.",
        f"    tune.bufsize {_BUFFER_BYTES}",
        "    # Without this file, HAProxy sends requests to followers until its first health check.",
        f"    server-state-file '{server_state_path(unit)}'",
    ]


def _render_defaults(version: tuple[int, ...]) -> list[str]:
    newer = [
        "    # After a reload, do not close a connection that its client is about to use.",
        "    option idle-close-on-response",
        "    # End requests to a host that has lost its power.",
        "    srvtcpka-idle 3s",
        "    srvtcpka-intvl 1s",
    ]
    return [
        "defaults",
        "    mode http",
        "    load-server-state-from-file global",
        "    timeout http-request 30s",
        "    # Longer than the 600 s for which cloud load balancers reuse a connection.",
        *(f"    timeout {name} 620s" for name in ("http-keep-alive", "client", "server")),
        "    timeout tunnel 24h",
        "    timeout check 2s",
        f"    # Hold a request for {HOLD_S} s. Only a failed TCP handshake is retried, so none is sent twice.",
        f"    timeout connect {RETRY_MS}ms",
        f"    retries {HOLD_S * 1000 // RETRY_MS}",
        "    retry-on conn-failure",
        "    option redispatch 1",
        "    # A failure on a reused connection is ambiguous, so each request gets its own. Clients have keep-alive.",
        "    option http-server-close",
        "    http-reuse never",
        "    # Drop a held request if its client gives up, because the client may send it again.",
        "    option abortonclose",
        "    # HAProxy 2.6 misses that if it starts to connect before the body has arrived.",
        "    option http-buffer-request",
        "    option tcpka",
        *(newer if version >= HAS_KEEPALIVE_OPTIONS else []),
    ]


def _bind(proxy: Proxy, *, is_relay: bool) -> list[str]:
    return [
        f"    bind fd@{descriptor} name {sock.purpose}-{descriptor}"
        for descriptor, sock in enumerate(list_sockets(proxy), FIRST_DESCRIPTOR)
        if (sock.purpose == RELAY) == is_relay
    ]


def _define_leader_acls(proxy: Proxy) -> list[str]:
    """Return the ACLs that both the health page and the routes use. HAProxy needs them before their first use."""
    lines = define_has_leader("has_leader", proxy)
    if proxy.is_peered:
        lines += proxy_evm.define_last_leader(proxy)
    return lines


def _render_routes(proxy: Proxy, *, has_local_filters: bool) -> list[str]:
    routes, backends = proxy_evm.route_to_own_client(proxy) if has_local_filters else [], _list_backends(proxy)
    if proxy.loopback_ports:
        routes.append(f"    acl is_loopback_port dst_port {' '.join(map(str, proxy.loopback_ports))}")
        routes += [f"    use_backend {name}-{RELAY} if is_loopback_port {when}" for name, when in backends.items()]
    return [*routes, *(f"    use_backend {name} if {when}" for name, when in backends.items())]


def _render_health(proxy: Proxy, *, has_local_filters: bool) -> list[str]:
    def respond(status: int, text: str, condition: str) -> str:
        return (
            f"    http-request return status {status} string '{text}' content-type text/plain"
            f" if {{ path {HEALTH_PATH} }} {condition}"
        )

    ready = ["has_leader"]
    if proxy.is_peered:
        ready.append(proxy_evm.can_use_last_leader(proxy))
    lines = []
    for condition in ready:
        for port in proxy.ports:
            outage = is_up(f"{_OUTAGE}-{port}", proxy.address)
            lines.append(respond(503, NO_ANSWER, f"{condition} {{ dst_port {port} }} {{ {outage} }}"))
        if has_local_filters:
            lines.append(respond(503, NOT_CURRENT, f"{condition} !{{ {is_usable(GATE)} }}"))
        lines.append(respond(200, READY, condition))
    return [*lines, respond(503, NO_LEADER, "TRUE")]


def _render_clients(proxy: Proxy, *, has_local_filters: bool) -> list[str]:
    addresses, ports = proxy.members.values(), " ".join(map(str, proxy.ports))
    max_outside = MAX_CONNECTIONS * 4 // 5
    websocket_port = []
    if proxy.has_execution_client:
        websocket_port = [
            "    # The proxy's own port serves both of an execution client's ports.",
            "    # HAProxy 2.2 keeps a request's port for the connection, also after a refused upgrade.",
            "    tcp-request session set-var(sess.port) dst_port",
            f"    http-request set-dst-port var(sess.port) if {{ so_name -m beg {OWN}- }}",
            f"    http-request set-dst-port int({max(proxy.ports)}) if {{ so_name -m beg {OWN}- }} {IS_WEBSOCKET}",
        ]
    return [
        "frontend clients",
        *_bind(proxy, is_relay=False),
        f"    acl is_member src 127.0.0.0/8 ::1 {' '.join(addresses)}",
        "    # One client leaves room for others, and all of them for the members.",
        f"    stick-table type ipv6 size {MAX_CONNECTIONS * 5} expire 10s store conn_cur",
        "    tcp-request connection track-sc0 src unless is_member",
        f"    tcp-request connection reject if !is_member {{ sc0_conn_cur gt {max_outside // 2} }}",
        f"    tcp-request connection reject if !is_member {{ fe_conn gt {max_outside} }}",
        *(
            f"    tcp-request connection set-dst-port int({port}) if {{ so_name -m beg {port}- }}"
            for port in proxy.ports
        ),
        f"    tcp-request connection set-dst-port int({min(proxy.ports)})"
        f" if {{ so_name -m beg {OWN}- }} !{{ dst_port {ports} }}",
        *_MARK_OWN_RESPONSES,
        *websocket_port,
        *proxy_evm.remember_leader(proxy),
        *_define_leader_acls(proxy),
        *_render_health(proxy, has_local_filters=has_local_filters),
        "    # Two proxies that disagree about the leader would pass a request back and forth.",
        f"    http-request deny deny_status 503 if {{ req.hdr_cnt({_HOP_HEADER}) ge {_MAX_HOPS} }}",
        f"    http-request add-header {_HOP_HEADER} 1",
        "    # Only a front end or a proxy on a member has the last word on its client's address.",
        "    http-request add-header X-Forwarded-For %[src] unless is_member { req.hdr(x-forwarded-for) -m found }",
        *_render_routes(proxy, has_local_filters=has_local_filters),
    ]


def _render_leader(proxy: Proxy) -> list[str]:
    lines = [
        "# No shutdown-sessions: it would also end the held requests that are connecting to a dead leader.",
        f"backend {BACKEND}",
        f"    id {MEMBER_BACKEND_IDS[BACKEND]}",
        *_DELAY_DETOURS,
        *check_watch_service(proxy, "/leader", "fall 1"),
        *list_servers(proxy),
        HOLD,
    ]
    for address in proxy_evm.list_direct_clients(proxy):
        lines += proxy_evm.end_if_frozen(address, address, describe_target(proxy, address), is_up(BACKEND, address))
    return lines


def _render_relayed(unit: str, proxy: Proxy, backend: str) -> list[str]:
    """Return the counterpart of ``backend`` that sends requests to the leader's proxy."""
    ports = {proxy.members[name]: relay["port"] for name, relay in proxy.relays.items()}
    is_for_websockets = backend == WEBSOCKETS
    return [
        f"backend {backend}-{RELAY}",
        *TRACKING,
        f"    http-request set-header {KEY_HEADER} '%[str({proxy_key.MAP_ENTRY}),map({proxy_key.key_path(unit)})]'",
        f"    http-request set-header {_PORT_HEADER} %[dst_port]",
        *_DELAY_DETOURS,
        *(["    default-server on-marked-down shutdown-sessions"] if is_for_websockets else []),
        *prefer_leader(list(ports) if is_for_websockets else []),
        *(proxy_evm.prefer_newest(proxy, {address: address for address in ports}) if backend == LAST_LEADER else []),
        *(
            f"    server {address} {join_address(address, port)} source {bracket_host(proxy.address)}:0"
            f" track {backend}/{address} {limit_unacknowledged(may_be_held=True)}"
            for address, port in ports.items()
        ),
        HOLD,
    ]


def _list_digests(proxy: Proxy) -> list[str]:
    digests: set[str | None] = set()
    for relay in proxy.relays.values():
        digests.update([relay["key_digest"], *relay.get("replacement_digests", ())])
    return sorted(filter(None, digests))


def _render_relay(proxy: Proxy) -> list[str]:
    digests = " ".join(_list_digests(proxy))
    return [
        "# A member's containers and programs have its address, but not its key.",
        f"frontend {RELAY}",
        *_bind(proxy, is_relay=True),
        f"    tcp-request connection reject unless {{ src {' '.join(proxy.members.values())} }}",
        *_MARK_OWN_RESPONSES,
        f"    http-request deny unless {{ req.hdr({KEY_HEADER}),sha2(256),hex -i -m str {digests} }}",
        f"    http-request del-header {KEY_HEADER}",
        f"    http-request return status 200 if {{ path {HEALTH_PATH} }}",
        *(
            f"    use_backend loopback-{port} if {{ req.hdr({_PORT_HEADER}) -m str {port} }}"
            for port in proxy.loopback_ports
        ),
    ]


def _render_loopback(proxy: Proxy, port: int) -> list[str]:
    service, tracked = join_address(proxy.service_address(port), port), LAST_LEADER if proxy.is_peered else BACKEND
    lines = [
        "# If this member does not lead, the request goes back to the frontend that holds it for the next leader.",
        f"backend loopback-{port}",
        *TRACKING,
        f"    http-request del-header {_PORT_HEADER}",
        f"    server service {service} track {tracked}/{proxy.address}",
        f"    server clients {intercept_address(proxy, '127.0.0.1', port)} backup",
    ]
    if proxy.has_execution_client:
        lines += proxy_evm.end_if_frozen("service", proxy.address, service, proxy_evm.is_serving(proxy))
    return lines


def _render_outage(proxy: Proxy, port: int) -> list[str]:
    return [
        "# It gets no requests. UP means that clients get no answer, so a silent watch service reports nothing.",
        f"backend {_OUTAGE}-{port}",
        f"    id {_FIRST_OUTAGE_ID + port}",
        f"    option httpchk GET {outage_route(port)}",
        f"    server {proxy.address} {bracket_host(proxy.address)}:+0 check port {proxy.watch_port}"
        " inter 1s rise 1 fall 1",
        HOLD,
    ]


def _render_stats(unit: str) -> list[str]:
    return [
        "# Not HAProxy's CLI: even at its lowest level, that prints and changes maps and ACLs.",
        "frontend stats",
        f"    bind '{stats_socket_path(unit)}' mode 666",
        "    # These connections count towards the limit for clients.",
        "    maxconn 10",
        *(f"    timeout {name} 5s" for name in ("http-request", "http-keep-alive", "client")),
        "    stats uri /",
    ]


def render_server_state(proxy: Proxy) -> str:
    """Return a state file, in the format of ``show servers state``, in which every member is down."""
    backends = [
        *((number, name, list(proxy.members.values())) for name, number in MEMBER_BACKEND_IDS.items()),
        *((number, name, [proxy.address]) for name, number in proxy_evm.DOWN_AT_START.items()),
        *((_FIRST_OUTAGE_ID + port, f"{_OUTAGE}-{port}", [proxy.address]) for port in proxy.ports),
    ]
    lines = [
        f"{backend_id} {backend} {number} {address} {address} 0 0 1 1 0 1 0 0 6 0 0 0 - 0 -"
        for backend_id, backend, addresses in backends
        for number, address in enumerate(addresses, 1)
    ]
    return "\n".join(["1", *lines, ""])
