# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render the client proxy's HAProxy configuration, nftables rules and units."""

from __future__ import annotations

import ipaddress

from .._member.client_proxy import BACKEND, STATS_PATH, Proxy, proxy_directory, proxy_table
from .._system import unit_writer
from .._system.host_port import bracket_host, join_address
from .._system.paths import MARK
from .._system.trusted_path import TrustedPath, join
from .._system.unit_writer import Command, Units

HOLD_S = 60
STOP_TIMEOUT_S = 10
RESTORE_INTERVAL_S = 5
_RETRY_MS = 300
_MAX_OPEN_FILES = 65536  # HAProxy derives its connection limit from it
_WEBSOCKETS = "websockets"
_LAST_LEADER = "last-leader"
_LAST_LEADER_S = 30
_HAS_KEEPALIVE_OPTIONS = (2, 4, 12)
# Only root could listen there, so it refuses. Without any server, HAProxy answers 503 and does not retry.
_HOLD = "    server hold 127.0.0.1:1 backup no-check"
_RESTORE_SCRIPT = 'nft list table inet "$1" 2>/dev/null | grep -q reject || exec nft -f "$2"'


def config_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), "haproxy.cfg")


def server_state_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), "all-down.state")


def rules_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), "rules.nft")


def render_config(unit: str, proxy: Proxy, version: tuple[int, ...]) -> str:
    """A server has no port, so HAProxy uses the one to which the client has connected."""
    addresses = list(proxy.members.values())
    servers = [
        f"    server {address} {bracket_host(address)}:+0 source {bracket_host(proxy.source_for(address))}:0"
        for address in addresses
    ]
    check = f"    default-server check port {proxy.watch_port} inter {_RETRY_MS}ms rise 1 tcp-ut 5s"
    newer = [
        "    # After a reload, do not close a connection that its client is about to use.",
        "    option idle-close-on-response",
        "    # End requests to a host that has lost its power.",
        "    srvtcpka-idle 3s",
        "    srvtcpka-intvl 1s",
    ]
    websockets = [
        "",
        "# An execution client outlives its node's leadership. The delay bridges a restart of the watch service.",
        f"backend {_WEBSOCKETS}",
        "    option httpchk GET /leader",
        f"{check} fall 30 on-marked-down shutdown-sessions",
        *(f"    use-server {address} if {{ srv_is_up({BACKEND}/{address}) }}" for address in addresses),
        *servers,
        _HOLD,
    ]
    last_leader = [
        "",
        "# Held requests are released out of order, and a pool drops transactions that are far ahead of their nonce.",
        "# So between two leaders they go to the last one, which passes them on. Other clients could be behind.",
        f"backend {_LAST_LEADER}",
        "    option httpchk GET /leader",
        f"{check} fall {_LAST_LEADER_S * 1000 // _RETRY_MS} observe layer4 error-limit 1 on-error mark-down",
        *servers,
        _HOLD,
    ]
    has_leader = " || ".join(f"{{ srv_is_up({BACKEND}/{address}) }}" for address in addresses)
    lines = [
        MARK,
        "global",
        f"    hard-stop-after {STOP_TIMEOUT_S}s",
        "    # Without this file, HAProxy sends requests to followers until its first health check.",
        f"    server-state-file '{server_state_path(unit)}'",
        "",
        "defaults",
        "    mode http",
        "    load-server-state-from-file global",
        "    timeout http-request 30s",
        *(f"    timeout {name} 10m" for name in ("http-keep-alive", "client", "server")),
        "    timeout tunnel 24h",
        "    timeout check 2s",
        f"    # Hold a request for {HOLD_S} s. Only a failed TCP handshake is retried, so none is sent twice.",
        f"    timeout connect {_RETRY_MS}ms",
        f"    retries {HOLD_S * 1000 // _RETRY_MS}",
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
        *(newer if version >= _HAS_KEEPALIVE_OPTIONS else []),
        "",
        "frontend clients",
        *(f"    bind {address} transparent" for address in _targets(proxy).values()),
        "    option forwardfor if-none",
        "    # Programs on this host can connect to the proxy's own port.",
        "    acl is_local dst 127.0.0.1 ::1",
        f"    tcp-request connection set-dst-port int({min(proxy.ports)}) if is_local",
        f"    use_backend stats if is_local {{ path_beg {STATS_PATH} }}",
        *(
            [f"    use_backend {_WEBSOCKETS} if {{ req.hdr(upgrade) -i websocket }}"]
            if proxy.has_execution_client
            else []
        ),
        *([f"    use_backend {_LAST_LEADER} unless {has_leader}"] if proxy.is_peered else []),
        f"    default_backend {BACKEND}",
        "",
        "backend stats",
        f"    stats uri {STATS_PATH}",
        "",
        f"backend {BACKEND}",
        "    option httpchk GET /leader",
        "    # No shutdown-sessions: it would also end the held requests that are connecting to a dead leader.",
        f"{check} fall 1",
        *servers,
        _HOLD,
        *(websockets if proxy.has_execution_client else []),
        *(last_leader if proxy.is_peered else []),
    ]
    return "\n".join([*lines, ""])


def render_server_state(proxy: Proxy) -> str:
    """Return a state file, in the format of ``show servers state``, in which every member is down."""
    lines = [
        f"{backend_id} {backend} {number} {address} {address} 0 0 1 1 0 1 0 0 6 0 0 0 - 0 -"
        for backend_id, backend in enumerate((BACKEND, _WEBSOCKETS, _LAST_LEADER), 4)
        for number, address in enumerate(proxy.members.values(), 1)
    ]
    return "\n".join(["1", *lines, ""])


def _family(address: str) -> str:
    return "ip6" if ipaddress.ip_address(address).version == 6 else "ip"


def _targets(proxy: Proxy) -> dict[str, str]:
    """Return where the proxy listens, by address family. A host may have no IPv6."""
    has_ipv6 = any(_family(address) == "ip6" for address, _port in proxy.listeners)
    hosts = {"ip": "127.0.0.1", **({"ip6": "::1"} if has_ipv6 else {})}
    return {family: join_address(host, proxy.port) for family, host in hosts.items()}


def render_rules(unit: str, proxy: Proxy) -> str:
    """TPROXY keeps address and port, so the host's own firewall still applies. DNAT would bypass it."""
    table = f"inet {proxy_table(unit)}"
    clients = [
        'iif "lo" accept',
        *(f"{_family(address)} saddr {address} accept" for address in proxy.members.values()),
        *(f"meta l4proto tcp tproxy {family} to {target} accept" for family, target in _targets(proxy).items()),
        # The proxy is down. A follower would accept the client's transactions, and not include them.
        "meta l4proto tcp reject with tcp reset",
    ]
    lines = [
        MARK,
        *(f"{verb} table {table}" for verb in ("add", "delete", "add")),
        f"add chain {table} clients",
        *(f"add rule {table} clients {rule}" for rule in clients),
        f"add chain {table} prerouting {{ type filter hook prerouting priority -150; policy accept; }}",
        *(
            f"add rule {table} prerouting tcp dport {int(port)} {_match_destination(address)} jump clients"
            for address, port in proxy.listeners
        ),
    ]
    return "\n".join([*lines, ""])


def _match_destination(address: str) -> str:
    parsed = ipaddress.ip_address(address)
    if parsed.is_unspecified:
        return f"meta nfproto ipv{parsed.version} fib daddr type local"
    return f"{_family(address)} daddr {parsed}"


def render_proxy_unit(unit: str, haproxy: str) -> str:
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Sends the clients of {unit} to the leader"),
                ("After", "network.target"),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "notify"),
                ("ExecStart", Command([haproxy, "-Ws", "-f", config_path(unit)])),
                ("KillMode", "mixed"),
                ("KillSignal", "SIGUSR1"),  # requests in flight get their response
                ("TimeoutStopSec", str(2 * STOP_TIMEOUT_S)),
                ("Restart", "always"),
                ("RestartSec", "1"),
                ("DynamicUser", "yes"),
                ("AmbientCapabilities", "CAP_NET_RAW"),  # for "bind ... transparent"
                ("CapabilityBoundingSet", "CAP_NET_RAW"),
                ("LimitNOFILE", str(_MAX_OPEN_FILES)),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )


def render_rules_unit(unit: str) -> str:
    """The rules do not depend on the proxy's unit: without the proxy they refuse clients."""
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Hands the clients of {unit} to the proxy"),
                # Both replace all rules when they start.
                ("After", Units(["nftables.service", "firewalld.service"])),
                ("Before", Units([f"{unit}.service"])),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "oneshot"),
                ("ExecStart", Command(["/bin/sh", "-c", _RESTORE_SCRIPT, "sh", proxy_table(unit), rules_path(unit)])),
                ("TimeoutStartSec", "10"),
                ("LogLevelMax", "notice"),
            ],
            "Install": [("WantedBy", Units(["multi-user.target", "nftables.service"]))],
        },
        comments=[MARK],
    )


def render_rules_timer(unit: str) -> str:
    return unit_writer.unit(
        {
            "Unit": [("Description", f"Restores the rules for the clients of {unit}")],
            "Timer": [("OnActiveSec", "1"), ("OnUnitInactiveSec", str(RESTORE_INTERVAL_S)), ("AccuracySec", "1")],
            "Install": [("WantedBy", "timers.target")],
        },
        comments=[MARK],
    )
