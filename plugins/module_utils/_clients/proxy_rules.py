# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The nftables rules that a host builds itself: to close the client ports, and to pause new connections."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._proxy.client_proxy import Proxy, proxy_directory, proxy_table, proxy_user, record_path
from .._system.nftables import HANDSHAKE, chain_script, delete_table, load_rules, table_name, table_script
from .._system.paths import MARK
from .._system.socket_priority import LOCAL_SERVICE
from .._system.trusted_path import TrustedPath, join

RULES_FILE = "rules.nft"
_BEFORE_OLD_RULES, _AFTER_DNAT, _AFTER_FILTERS = -160, -99, 150
_MAX_PAUSE_S = 15


def rules_path(unit: str) -> TrustedPath:
    return join(proxy_directory(unit), RULES_FILE)


def are_ports_closed(unit: str) -> bool:
    """Return whether the rules are those of ``render_closed_rules``."""
    return os.path.exists(rules_path(unit)) and not os.path.exists(record_path(unit))


def render_closed_rules(unit: str, ports: t.Sequence[int], *, closes_local: bool, node_uid: int | None) -> str:
    """Refuse all clients. The collection, and a node that calls its execution client, still reach the ports."""
    table = proxy_table(unit)
    match = f"tcp dport {{ {', '.join(str(int(port)) for port in ports)} }}"
    local = f'iif "lo" meta priority 0:{LOCAL_SERVICE}' if closes_local else 'iif "lo"'
    refuse = [f"{local} accept", f"{match} tcp flags & (syn | psh) != 0 reject with tcp reset"]
    own = []
    if node_uid is not None:
        own.append(f'oif "lo" {match} meta skuid {{ {int(node_uid)} }} meta priority set 0:{LOCAL_SERVICE}')
    return (
        f"{MARK}\n{table_script(table)}"
        + chain_script(table, "output", own, priority=_AFTER_DNAT)
        + chain_script(table, "input", refuse, priority=_AFTER_FILTERS)
    )


def insert_uid(rules: str, unit: str, uid: int | None) -> str:
    """Put the proxy's UID into rendered rules. The controller cannot know it, because the account may be new."""
    return rules.replace(proxy_user(unit), str(uid))


@contextlib.contextmanager
def pause_new_connections(unit: str, installed: Proxy | None) -> t.Iterator[None]:
    """Drop the handshakes of the proxy's clients, which repeat them after a second. The rule expires by itself."""
    if not installed:
        yield
        return
    table = table_name("evnode_pause_", unit)
    paused = {*installed.ports, installed.port, installed.rpc_port} - {0}
    ports = ", ".join(f"{int(port)} timeout {_MAX_PAUSE_S}s" for port in paused)
    local = f"meta priority 0:{LOCAL_SERVICE}" if installed.routes_local else f"tcp dport != {int(installed.port)}"
    rules = [f'iif "lo" {local} accept', f"tcp dport @ports {HANDSHAKE} fib daddr type local drop"]
    load_rules(
        table_script(table)
        + f"add set inet {table} ports {{ type inet_service; flags timeout; elements = {{ {ports} }}; }}\n"
        # Before an outdated proxy's rules refuse a client, and again after NAT.
        + chain_script(table, "prerouting", rules, priority=_BEFORE_OLD_RULES)
        + chain_script(table, "input", rules)
    )
    try:
        yield
    finally:
        delete_table(table)
