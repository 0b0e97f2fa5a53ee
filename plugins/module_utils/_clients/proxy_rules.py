# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render the nftables rules that hand clients to the proxy, and pause new connections while it is replaced.

Another member's proxy has the same address as the programs and containers on that member, so it cannot be exempted
while those have to be intercepted.
"""

from __future__ import annotations

import contextlib
import ipaddress
import os
import typing as t

from .._member.client_proxy import Proxy, proxy_directory, proxy_table, record_path
from .._system.nftables import HANDSHAKE, address_sets, chain_script, delete_table, load_rules, table_name, table_script
from .._system.paths import MARK
from .._system.socket_priority import LIKE_A_CLIENT, LOCAL_SERVICE
from .._system.trusted_path import TrustedPath, join
from .proxy_sockets import intercept_address

RULES_FILE = "rules.nft"
_FIRST, _BEFORE_OLD_RULES, _AFTER_DNAT, _AFTER_FILTERS = -(2**31), -160, -99, 150
_BRIDGED = "9311:1"
"""A packet priority that neither a socket nor a VLAN tag has."""
_MAX_PAUSE_S = 15


def rules_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), RULES_FILE)


def are_ports_closed(unit: str) -> bool:
    """Return whether the rules are those of ``render_closed_rules``."""
    return os.path.exists(rules_path(unit)) and not os.path.exists(record_path(unit))


def render_closed_rules(unit: str, ports: t.Sequence[int], *, closes_local: bool, node_uid: int | None) -> str:
    """Refuse all clients. The collection, and a node that calls its execution client, still reach the ports."""
    table, match = proxy_table(unit), _match_ports(ports)
    local = f'iif "lo" meta priority 0:{LOCAL_SERVICE}' if closes_local else 'iif "lo"'
    refuse = [f"{local} accept", f"{match} tcp flags & (syn | psh) != 0 reject with tcp reset"]
    own = [] if node_uid is None else [_mark_own_connections(match, [node_uid])]
    return (
        f"{MARK}\n{table_script(table)}"
        + chain_script(table, "output", own, priority=_AFTER_DNAT)
        + chain_script(table, "input", refuse, priority=_AFTER_FILTERS)
    )


def _mark_own_connections(ports: str, uids: t.Iterable[int | None]) -> str:
    accounts = ", ".join(str(int(uid)) for uid in dict.fromkeys(uids) if uid is not None)
    return f'oif "lo" {ports} meta skuid {{ {accounts} }} meta priority set 0:{LOCAL_SERVICE}'


def render_rules(unit: str, proxy: Proxy) -> str:
    """TPROXY keeps address and port, so the host's own firewall still applies. DNAT would bypass it."""
    table, ports = proxy_table(unit), _match_ports(proxy.ports)
    exempt, listeners = _list_exemptions(proxy), [(*each, _match_listener(*each)) for each in proxy.listeners]
    chains = {
        "clients": [
            *exempt,
            *(f"{match} {_hand_over(proxy, address, port)} goto intercepted" for address, port, match in listeners),
        ],
        "intercepted": [f'meta iifkind "bridge" meta priority set {_BRIDGED}', "accept"],
        # The proxy is down, or the connection is older than these rules. A follower would accept the client's
        # transactions, and not include them. The last packets of a closed socket have no owner, and carry no data.
        "refuse": [
            *exempt,
            "socket transparent 1 accept",
            *(['meta iifkind "bridge" accept'] if proxy.is_peered else []),
            *(f"{match} tcp flags & (syn | psh) != 0 reject with tcp reset" for _address, _port, match in listeners),
        ],
    }
    own = _mark_own_connections(ports, (proxy.uid, proxy.node_uid))
    # With br_netfilter, as under Docker, the hook runs at the bridge, and the kernel then forgets the socket. When the
    # packet arrives again, br_netfilter skips all chains but one of its own priority that was registered after it.
    again = [
        f"meta priority {_BRIDGED} {match} {_hand_over(proxy, address, port)} accept"
        for address, port, match in listeners
    ]
    return "".join(
        [
            f"{MARK}\n{table_script(table)}",
            *(f"add chain inet {table} {name}\n" for name in chains),
            *(f"add rule inet {table} {name} {rule}\n" for name, rules in chains.items() for rule in rules),
            chain_script(table, "output", [own], priority=_AFTER_DNAT),
            # A reverse-path filter, such as firewalld's, drops a local packet that already has its socket.
            chain_script(table, "prerouting", [f"{ports} jump clients"], priority=_AFTER_FILTERS),
            chain_script(table, "prerouting", again, priority=_FIRST, name="bridged"),
            chain_script(table, "input", [f"{ports} jump refuse"], priority=_AFTER_FILTERS),
        ]
    )


def _list_exemptions(proxy: Proxy) -> list[str]:
    """Return the rules for the connections that reach this member's own service."""
    local = f"0:{LOCAL_SERVICE}" if proxy.routes_local else f"!= 0:{LIKE_A_CLIENT}"
    members = [] if proxy.routes_members else address_sets(proxy.members.values())
    return [
        f'iif "lo" meta priority {local} accept',
        *(f'iif != "lo" {family} saddr {addresses} accept' for family, addresses in members),
    ]


def _match_ports(ports: t.Iterable[int]) -> str:
    return f"tcp dport {{ {', '.join(str(int(port)) for port in ports)} }}"


def _family(address: str) -> str:
    return "ip6" if ipaddress.ip_address(address).version == 6 else "ip"


def _match_listener(address: str, port: int) -> str:
    parsed = ipaddress.ip_address(address)
    if parsed.is_unspecified:
        return f"meta nfproto ipv{parsed.version} tcp dport {int(port)} fib daddr type local"
    return f"{_family(address)} daddr {parsed} tcp dport {int(port)}"


def _hand_over(proxy: Proxy, address: str, port: int) -> str:
    return f"tproxy {_family(address)} to {intercept_address(proxy, address, port)}"


@contextlib.contextmanager
def pause_new_connections(unit: str, installed: Proxy | None) -> t.Iterator[None]:
    """Drop the handshakes of the proxy's clients, which repeat them after a second. The rule expires by itself."""
    if not installed:
        yield
        return
    table = table_name("evnode_pause_", unit)
    ports = ", ".join(f"{int(port)} timeout {_MAX_PAUSE_S}s" for port in {*installed.ports, installed.port})
    local = f"meta priority 0:{LOCAL_SERVICE}" if installed.routes_local else f"tcp dport != {int(installed.port)}"
    rules = [f'iif "lo" {local} accept', f"tcp dport @ports {HANDSHAKE} fib daddr type local drop"]
    load_rules(
        table_script(table)
        + f"add set inet {table} ports {{ type inet_service; flags timeout; elements = {{ {ports} }}; }}\n"
        # Before the rules of version 1.1.0 refuse a client, and again after NAT.
        + chain_script(table, "prerouting", rules, priority=_BEFORE_OLD_RULES)
        + chain_script(table, "input", rules)
    )
    try:
        yield
    finally:
        delete_table(table)
