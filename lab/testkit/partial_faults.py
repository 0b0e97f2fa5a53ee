# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults that are brief, or that leave a member half working. Those with a context are undone at its end."""

from __future__ import annotations

import contextlib
import itertools
import socket
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_proxy import proxy_user
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.socket_priority import LOCAL_SERVICE
from lab import chain, execution, machine, network
from lab.settings import Host, Settings
from lab.testkit.clients import client_port

_WATCH_PORT, _EXECUTION_P2P_PORT = 9310, 30303
_HAPROXY = "/usr/sbin/haproxy"
_table_numbers = itertools.count()


def member_ports(lab: Settings) -> dict[str, int]:
    """Return the ports that the members of a chain's first cluster need of each other, by purpose."""
    ports = {purpose: lab.layout.ports[purpose] for purpose in ("raft", "p2p")}
    ports.update(watch=_WATCH_PORT, client=client_port(lab))
    if execution.is_enabled():
        ports["execution"] = _EXECUTION_P2P_PORT
    return ports


def restart_nodes(lab: Settings, hosts: Sequence[Host]) -> None:
    """Restart the nodes at once, as an Ansible handler without `serial` does."""
    command = ["systemctl", "restart", lab.layout.unit]
    with ThreadPoolExecutor(len(hosts)) as pool:
        list(pool.map(lambda host: machine.execute(host, command, timeout=240), hosts))


@contextlib.contextmanager
def disconnect(lab: Settings, hosts: Sequence[Host]) -> Iterator[None]:
    """Cut the hosts off from each other. Clients, Prometheus and the DA layer stay in reach."""
    added = set(itertools.combinations((host.port for host in hosts), 2)) - network.cuts(lab)
    network.set_cuts(lab, network.cuts(lab) | added)
    try:
        yield
    finally:
        network.set_cuts(lab, network.cuts(lab) - added)


@contextlib.contextmanager
def close_port(host: Host, port: int, sources: Sequence[Host]) -> Iterator[None]:
    """Drop what the sources send to a port, also on open connections. The host still reaches itself."""
    # On the host, because delayed packets bypass the rules of the switch.
    rules = [f"{source} tcp dport {port} drop" for source in _match_sources(sources)]
    with _load_table(host, [_render_chain("filter", "input", 0, rules)]):
        yield


@contextlib.contextmanager
def close_port_between(one: Host, other: Host, port: int) -> Iterator[None]:
    with close_port(one, port, [other]), close_port(other, port, [one]):
        yield


@contextlib.contextmanager
def cut_off_da_node(lab: Settings, hosts: Sequence[Host]) -> Iterator[None]:
    """Reset the connections of these hosts to the DA node."""
    port = urlsplit(chain.da_address(lab)).port
    rules = _render_chain("filter", "output", 0, [f"tcp dport {port} reject with tcp reset"])
    with contextlib.ExitStack() as stack:
        for host in hosts:
            stack.enter_context(_load_table(host, [rules]))
        yield


@contextlib.contextmanager
def break_proxy(lab: Settings, host: Host) -> Iterator[None]:
    """Restart the proxy without its binary. Its socket unit still accepts connections."""
    machine.execute(host, ["mv", _HAPROXY, f"{_HAPROXY}.removed"])
    try:
        machine.execute(host, ["systemctl", "restart", "--no-block", f"evnode-proxy-{lab.layout.unit}.service"])
        yield
    finally:
        # systemd keeps trying to start it. Without the flush, a later power loss could remove the binary again.
        machine.execute(host, ["sh", "-ec", f"mv {_HAPROXY}.removed {_HAPROXY}; sync --file-system {_HAPROXY}"])


@contextlib.contextmanager
def hang_application(lab: Settings, host: Host, direct_peers: Sequence[Host] = ()) -> Iterator[None]:
    """Send the application's new connections to a listener that never responds. The node keeps producing blocks.

    `direct_peers`: members whose proxies bypass that of the host, as they do with peered execution clients.
    """
    uid = int(machine.execute(host, ["id", "--user", proxy_user(lab.layout.unit)]).stdout)
    with network.inside(host.netns_path):
        family = socket.AF_INET6 if network.has_ipv6() else socket.AF_INET
        listener = socket.create_server(("", 0), family=family, backlog=4096, dualstack_ipv6=family == socket.AF_INET6)
    redirect = f"tcp dport {client_port(lab)} redirect to :{listener.getsockname()[1]}"
    # Before the proxy's rules give that priority to the node's own connections too.
    local = [f'oif "lo" meta {match} {redirect}' for match in (f"skuid {uid}", f"priority 0:{LOCAL_SERVICE}")]
    remote = [f"{source} {redirect}" for source in _match_sources(direct_peers)]
    chains = [_render_chain("nat", "output", -100, local), _render_chain("nat", "prerouting", -100, remote)]
    # The listener closes first, because its resets reach the waiting connections only through these rules.
    with _load_table(host, chains), listener:
        yield


def _match_sources(hosts: Iterable[Host]) -> Iterator[str]:
    for host in hosts:
        yield f'iif != "lo" ip saddr {host.address}'
        yield f'iif != "lo" ip6 saddr {host.address6}'


def _render_chain(kind: str, hook: str, priority: int, rules: Iterable[str]) -> str:
    return "\n".join([f"chain {hook} {{", f"type {kind} hook {hook} priority {priority};", *rules, "}"])


@contextlib.contextmanager
def _load_table(host: Host, chains: Iterable[str]) -> Iterator[None]:
    table = f"table inet fault_{next(_table_numbers)}"
    machine.execute(host, ["nft", "-f", "-"], stdin="\n".join([f"{table} {{", *chains, "}", ""]))
    try:
        yield
    finally:
        machine.execute(host, ["nft", f"delete {table}"])
