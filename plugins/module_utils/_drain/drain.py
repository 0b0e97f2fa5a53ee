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
from .._proxy.client_proxy import Proxy, has_local_filters, read_proxy
from .._system import systemd, tools
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.nftables import close_intake
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import ESTABLISHED, SYN_RECEIVED, tcp_sockets
from .._system.socket_priority import LOCAL_SERVICE
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .backlog import Backlog, is_pool_shared
from .drain_mark import NOTICE_S, drain_table, reopen_ports, reopen_script, set_drained

REOPEN_TIMEOUT_S = 60
"""Seconds after which a timer on the host reopens the client ports, even if this process has died."""
_BLOCKS_TIMEOUT_S = 15.0
MAX_BLOCKS_TIMEOUT_S = 45.0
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


class Drained(t.NamedTuple):
    """``has_blocks`` is False on an idle lazy chain or a leader that hangs. ``left``: see ``Backlog.count``."""

    has_blocks: bool
    left: int = 0

    def describe_left(self) -> str:
        return (
            f"At least {self.left} pending transactions were not included during the drain, and no other member has "
            "them. Send them again. See docs/reference/clients.md#draining"
        )


def drain_profile(profile: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the part of a node's profile that ``plan_drain`` reads."""
    keys = ("unit", "rpc_address", "block_time_s", "longest_interval_s", "scrape_interval_s", "client_ports")
    part = {key: profile[key] for key in keys if key in profile}
    if execution := profile.get("execution"):
        part["execution"] = {"eth_url": execution["eth_url"]}
    return part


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
        min(max(5 * block_time_s + 1, 0 if is_lazy else _BLOCKS_TIMEOUT_S), MAX_BLOCKS_TIMEOUT_S),
    )


def with_proxy_ports(unit: str, ports: t.Sequence[int], *, stops_client: bool) -> list[int]:
    """Add the proxy's ports, unless the execution client keeps running and passes transactions on to all members."""
    proxy = read_proxy(unit)
    if not proxy or (not stops_client and is_pool_shared(unit)):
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
    by_hand: bool = False,
) -> None:
    """Close the ports. Requests that a proxy has already sent get their response first, because it repeats none.

    ``participants``: the addresses of the members in a handover. Any other member keeps its ports open, and may lead
    until it loses the quorum. It would accept the held requests and lose them, so the proxy is cut off from it.
    """
    proxy, table = read_proxy(unit), drain_table(unit, by_hand=by_hand)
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
    set_drained(unit, is_on=True, by_hand=by_hand)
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
) -> t.Iterator[Drained]:
    """Drain, and reopen the ports at the end. Yields the result of ``begin_drain``."""
    if not drain.ports:
        with _hold_filter_polls(drain.unit, clock):
            yield Drained(has_blocks=True)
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


def begin_drain(
    drain: Drain, node: NodeClient | None = None, run: Runner = _run, clock: Clock = SYSTEM_CLOCK
) -> Drained:
    """Close the client ports for a minute, and wait until all accepted transactions are in a block."""
    timer, reopen = _reopen_timer(drain.unit), ["/bin/sh", "-c", reopen_script(drain.unit)]
    try:
        systemd.run_after(timer, REOPEN_TIMEOUT_S + drain.hold_s, reopen, run=run)
    except systemd.UnitError:
        end_drain(drain.unit, run)  # a run that was killed less than a minute ago has left its timer
        systemd.run_after(timer, REOPEN_TIMEOUT_S + drain.hold_s, reopen, run=run)
    close_client_ports(drain.unit, drain.ports, drain.client_url, run, clock)
    return wait_for_inclusion(drain, node or NodeClient(drain.rpc_address), clock)


def end_drain(unit: str, run: Runner = _run) -> None:
    reopen_ports(unit, run=run)
    systemd.stop(f"{_reopen_timer(unit)}.timer", run=run)


def _reopen_timer(unit: str) -> str:
    return f"evnode-intake-{unit}"


def wait_for_inclusion(drain: Drain, node: NodeClient, clock: Clock) -> Drained:
    """Wait for the blocks that have all transactions accepted so far, for a scrape interval plus the timeout."""
    backlog = Backlog(drain.unit, drain.client_url)
    deadline = clock.monotonic() + drain.scrape_interval_s + drain.timeout_s
    has_blocks = _wait_for_scraped_blocks(drain, node, deadline, clock)
    while backlog.poll() and clock.monotonic() + drain.scrape_interval_s <= deadline:
        _wait_for_scraped_blocks(drain, node, deadline, clock)
    return Drained(has_blocks, backlog.count)


def _wait_for_scraped_blocks(drain: Drain, node: NodeClient, deadline: float, clock: Clock) -> bool:
    clock.sleep(drain.scrape_interval_s)
    try:
        # One block may already be in production; the next one has the transactions that were accepted last.
        goal = int(node.state()["height"]) + 2
        timeout = max(deadline - clock.monotonic(), 0)
        return wait_until(lambda: node.state()["height"] >= goal, bool, timeout=timeout, interval=0.02, clock=clock).ok
    except RpcError as exc:
        raise HaError(f"The node was not stopped, because it did not respond during the drain: {exc.message}") from exc
