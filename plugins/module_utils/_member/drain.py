# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Drain a leader before a planned stop, in which it would lose the transactions that are not in a block yet."""

from __future__ import annotations

import contextlib
import functools
import ipaddress
import typing as t

from .._node.http_client import HttpError, request
from .._node.rpc import NodeClient, RpcError
from .._system import systemd, tools
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.nftables import close_intake, intake_table
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import ESTABLISHED, SYN_RECEIVED, tcp_sockets
from .._system.socket_priority import LOCAL_SERVICE
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .client_peers import read_peers
from .client_proxy import Proxy, has_local_filters, read_proxy
from .drain_mark import NOTICE_S, reopen_ports, reopen_script, set_drained

MAX_HANDOVER_INTERVAL_S = 5.0
"""By default a handover drains no chain with longer gaps between blocks: it keeps all members closed for several."""
_REOPEN_TIMEOUT_S = 60
"""Seconds after which a timer on the host reopens the client ports, even if this process has died."""
_BLOCKS_TIMEOUT_S, _MAX_BLOCKS_TIMEOUT_S = 15.0, 45.0
_IN_FLIGHT_TIMEOUT_S = 2.0
_LEADER_CHECK_TIMEOUT_S = 2.0
_STEP_DOWN_TIMEOUT_S = 15.0
"""Longer than a leader lease, and shorter than the time for which the proxy holds a request."""


class Drain(t.NamedTuple):
    unit: str
    ports: t.Sequence[int]
    rpc_address: str
    client_url: str
    scrape_interval_s: float
    timeout_s: float
    hold_s: int = 0
    """For how much longer than a minute the ports may stay closed."""


def plan_drain(profile: t.Mapping[str, t.Any], intake_ports: t.Sequence[int], *, stops_client: bool = True) -> Drain:
    """Return the drain of a node: of the inventory's ports or else its own, and of those that the proxy intercepts."""
    unit, block_time_s = str(profile["unit"]), float(profile.get("block_time_s") or 1)
    own_ports = profile.get("client_ports", ()) if tools.find("nft") else ()
    # An idle lazy chain produces none of the blocks that the drain waits for.
    is_lazy = profile.get("longest_interval_s", 0) > block_time_s
    return Drain(
        unit,
        with_proxy_ports(unit, intake_ports or own_ports, stops_client=stops_client),
        str(profile["rpc_address"]),
        str((profile.get("execution") or {}).get("eth_url") or ""),
        float(profile.get("scrape_interval_s") or 0),
        min(max(5 * block_time_s + 1, 0 if is_lazy else _BLOCKS_TIMEOUT_S), _MAX_BLOCKS_TIMEOUT_S),
    )


def with_proxy_ports(unit: str, ports: t.Sequence[int], *, stops_client: bool) -> list[int]:
    """Add the proxy's ports, unless the execution client keeps running and passes transactions on to all members."""
    proxy = read_proxy(unit)
    peers = read_peers(unit) if proxy and proxy.is_peered and not stops_client else None
    if not proxy or (peers and peers.is_connected_to_all(proxy.address)):
        return list(ports)
    return list(dict.fromkeys([*ports, *proxy.ports]))


def close_client_ports(
    unit: str,
    ports: t.Sequence[int],
    client_url: str,
    run: Runner = _run,
    clock: Clock = SYSTEM_CLOCK,
    *,
    participants: t.Collection[str] = (),
) -> None:
    """Close the ports. Requests that a proxy has already sent get their response first, because it repeats none.

    ``participants``: the addresses of the members in a handover. Any other member keeps its ports open, and may lead
    until it loses the quorum. It would accept the held requests and lose them, so the proxy is cut off from it.
    """
    proxy, table = read_proxy(unit), intake_table(unit)
    if not proxy:
        close_intake(ports, table, client_url=client_url, run=run)
        return
    close = functools.partial(
        close_intake,
        ports,
        table,
        client_url=client_url,
        is_proxied=True,
        other_hosts=set(_find_absent_members(proxy, participants).values()) if participants else (),
        relay_ports=[relay["port"] for relay in proxy.relays.values()],
        check_port=proxy.watch_port,
        proxy_uid=proxy.uid if proxy.loopback_ports else None,
        run=run,
    )
    set_drained(unit, is_on=True)
    close(only_new=True)
    wait_until(lambda: _is_idle(proxy), bool, timeout=_IN_FLIGHT_TIMEOUT_S, interval=0.05, clock=clock)
    close()


def _find_absent_members(proxy: Proxy, participants: t.Collection[str]) -> dict[str, str]:
    return {name: address for name, address in proxy.members.items() if address not in {*participants, proxy.address}}


def wait_for_step_down(
    unit: str, participants: t.Collection[str], has_quorum: t.Callable[[], bool] = lambda: False
) -> list[str]:
    """Wait until only ``participants`` of a handover pass the leader check. Return the other leaders on a timeout.

    A leader that has lost its quorum accepts transactions until its lease expires, and never includes them.
    ``has_quorum`` ends the wait early, because an abort can restore the quorum in time.
    """
    proxy = read_proxy(unit)
    if not proxy:
        return []
    others = _find_absent_members(proxy, participants)
    # An absent member is often down, so silence holds the clients only if that member has been seen to lead.
    leaders = [name for name, address in others.items() if _check_leader(address, proxy.watch_port)]

    def list_stale_leaders() -> list[str]:
        names = [name for name in leaders if _check_leader(others[name], proxy.watch_port) is not False]
        return [] if names and has_quorum() else names

    waited = wait_until(list_stale_leaders, lambda names: not names, timeout=_STEP_DOWN_TIMEOUT_S, interval=0.1)
    return list(waited.last)


def _check_leader(address: str, port: int) -> bool | None:
    """Return whether a member passes the leader check, or None if it does not respond."""
    url = f"http://{join_address(address, port)}/leader"
    try:
        return request(url, timeout=_LEADER_CHECK_TIMEOUT_S, max_bytes=1 << 16, priority=LOCAL_SERVICE).status == 200
    except HttpError:
        return None


def _is_idle(proxy: Proxy) -> bool:
    """Return whether no proxy is connected to this host's service. Each request has a connection of its own."""
    sockets = [sock for sock in tcp_sockets() if sock.state in (ESTABLISHED, SYN_RECEIVED)]
    if proxy.routes_members:  # the other members' requests wait in this host's proxy
        service = {(ipaddress.ip_address(proxy.service_address(port)), port) for port in proxy.ports}
        return not any(sock.uid == proxy.uid and (sock.peer_ip, sock.peer_port) in service for sock in sockets)
    others = set(proxy.members.values()) - {proxy.address}
    sources = set(map(ipaddress.ip_address, [*others, proxy.source_for(proxy.address)]))
    return not any(sock.port in proxy.ports and sock.peer_ip in sources and not sock.ip.is_loopback for sock in sockets)


@contextlib.contextmanager
def drain_clients(
    drain: Drain, node: NodeClient | None = None, run: Runner = _run, clock: Clock = SYSTEM_CLOCK
) -> t.Iterator[bool]:
    """Drain, and reopen the ports at the end. Yields the result of ``begin_drain``."""
    if not drain.ports:
        with _hold_filter_polls(drain.unit, clock):
            yield True
        return
    try:
        yield begin_drain(drain, node, run, clock)
    finally:
        end_drain(drain.unit, run)


@contextlib.contextmanager
def _hold_filter_polls(unit: str, clock: Clock) -> t.Iterator[None]:
    if not has_local_filters(unit):
        yield
        return
    try:
        set_drained(unit, is_on=True)
        clock.sleep(NOTICE_S)
        yield
    finally:
        set_drained(unit, is_on=False)


def begin_drain(drain: Drain, node: NodeClient | None = None, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> bool:
    """Close the client ports for a minute, and wait until all accepted transactions are in a block.

    Return False if those blocks have not come in time, as on an idle lazy chain or a leader that hangs.
    """
    timer, reopen = _reopen_timer(drain.unit), ["/bin/sh", "-c", reopen_script(drain.unit)]
    try:
        systemd.run_after(timer, _REOPEN_TIMEOUT_S + drain.hold_s, reopen, run=run)
    except systemd.UnitError:
        end_drain(drain.unit, run)  # a run that was killed less than a minute ago has left its timer
        systemd.run_after(timer, _REOPEN_TIMEOUT_S + drain.hold_s, reopen, run=run)
    close_client_ports(drain.unit, drain.ports, drain.client_url, run, clock)
    return _wait_for_inclusion(drain, node or NodeClient(drain.rpc_address), clock)


def end_drain(unit: str, run: Runner = _run) -> None:
    reopen_ports(unit, run=run)
    systemd.stop(f"{_reopen_timer(unit)}.timer", run=run)


def _reopen_timer(unit: str) -> str:
    return f"evnode-intake-{unit}"


def _wait_for_inclusion(drain: Drain, node: NodeClient, clock: Clock) -> bool:
    clock.sleep(drain.scrape_interval_s)
    try:
        # One block may already be in production; the next one has the transactions that were accepted last.
        goal = int(node.state()["height"]) + 2
        return wait_until(
            lambda: node.state()["height"] >= goal, bool, timeout=drain.timeout_s, interval=0.02, clock=clock
        ).ok
    except RpcError as exc:
        raise HaError(f"The node was not stopped, because it did not respond during the drain: {exc.message}") from exc
