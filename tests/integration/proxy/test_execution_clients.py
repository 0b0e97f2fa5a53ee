# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On an EVM chain, no request reaches an execution client that is cut off or behind, and filters stay with theirs."""

from __future__ import annotations

import contextlib
import itertools
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import rpc_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import nftables
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from lab.shell import wait_for
from tests.integration.proxy.world import OWN_PORT, PORTS, WATCH_PORT, Server, get, open_websocket, post

LOCAL_FILTERS = {"is_peered": True, "has_local_filters": True}


def call(*methods):
    calls = [{"jsonrpc": "2.0", "id": 1, "method": method, "params": []} for method in methods]
    return json.dumps(calls if len(calls) > 1 else calls[0]).encode()


def start(make_world, leader, **options):
    world = make_world(**options)
    world.elect(leader)
    for backend, host in itertools.product(("watch-ports", "client-ports"), (world.b, world.c)):
        world.a.wait_until(backend, host, "UP")
    if world.a.proxy.is_peered:
        world.a.wait_until("last-leader", world.hosts[leader], "UP")
    if leader == "a" or world.has_local_filters:
        world.a.wait_until("gate", world.a, "UP")
    return world


def connect_like_nginx(world):
    return world.a.connect("127.0.0.1", OWN_PORT)


def cut_off_a(world):
    world.a.load_rules(
        nftables.replace_table_script("cut", [f"ip saddr {{ {world.b.address}, {world.c.address} }} drop"])
    )


def wait_for_health(world, wanted):
    def differs():
        text = get(connect_like_nginx(world), client_proxy.HEALTH_PATH)[1]
        return None if text == wanted else text

    wait_for(wanted, differs, timeout=60, interval=0.1)


def wait_until_held(host, server="hold"):
    def is_missing():
        rows = proxy_probe.read_stats(host.name)
        return (
            None if any(row["svname"] == server and int(row["wretr"]) + int(row["wredis"]) for row in rows) else "none"
        )

    wait_for("a held request", is_missing, timeout=20, interval=0.1)


def ask_name(websocket):
    """Return the member at the other end, or nothing if the WebSocket is closed."""
    with contextlib.suppress(ConnectionError):
        websocket.sendall(b"?")
        return websocket.recv(1).decode()
    return ""


@pytest.mark.parametrize("has_local_filters", [False, True])
def test_a_leader_that_is_cut_off_takes_no_transactions(make_world, has_local_filters):
    world = start(make_world, "a", is_peered=True, has_local_filters=has_local_filters)
    websocket = open_websocket(world.connect())
    cut_off_a(world)
    world.leader = "b"
    wait_for_health(world, client_proxy.NO_LEADER)
    world.a.wait_until("gate", world.a, "DOWN")
    assert ask_name(websocket) == ""
    with ThreadPoolExecutor() as pool:
        held = [pool.submit(post, connection) for connection in (world.connect(), connect_like_nginx(world))]
        wait_until_held(world.a)
        world.a.load_rules("delete table inet cut")
        assert [each.result() for each in held] == [202, 202]
    assert world.receivers() == ["b", "b"]


def test_a_single_sequencer_needs_no_quorum(make_world):
    world = start(make_world, "a", **LOCAL_FILTERS)
    websocket = open_websocket(world.connect())
    cut_off_a(world)
    for backend in ("watch-ports", "client-ports"):
        for host in (world.b, world.c):
            world.a.wait_until(backend, host, "DOWN")
    assert [post(world.connect(), body) for body in (b"tx", call("eth_newFilter"))] == [202, 202]
    assert (ask_name(websocket), get(world.connect(), client_proxy.HEALTH_PATH)[0]) == ("a", 200)


def test_a_client_that_is_behind_is_not_used_as_the_last_leader(make_world):
    world = start(make_world, "c", is_peered=True)
    world.heads["c"].is_behind = True
    world.elect(None)
    for backend in ("last-leader", "websockets"):
        world.a.wait_until(backend, world.c, "NOLB")
    assert get(world.connect(), client_proxy.HEALTH_PATH)[0] == 503
    with ThreadPoolExecutor() as pool:
        held, websocket = pool.submit(post, world.connect()), pool.submit(open_websocket, world.connect())
        wait_until_held(world.a)
        world.elect("b")
        assert (held.result(), ask_name(websocket.result())) == (202, "b")
    assert world.receivers() == ["b"]


@pytest.mark.parametrize("listen", ["wildcard", "loopback"])
@pytest.mark.parametrize("leaders", ["bc", "cb"])
def test_the_leader_before_the_last_one_gets_no_requests(make_world, listen, leaders):
    """Its client may have an abandoned block, and may be about to be stopped for that."""
    first, last = leaders
    world = start(make_world, first, is_peered=True, listen=listen)
    for name in (first, last):
        world.elect(name)
        world.a.wait_until("last-leader", world.hosts[name], "UP")
        assert post(connect_like_nginx(world)) == 202
    world.elect(None)
    assert [post(connect_like_nginx(world)) for _request in range(4)] == [202] * 4
    world.heads[last].is_behind = True
    world.a.wait_until("last-leader", world.hosts[last], "NOLB")
    assert get(connect_like_nginx(world), client_proxy.HEALTH_PATH)[0] == 503
    assert world.receivers() == [first, *[last] * 5]


@pytest.mark.parametrize("listen", ["private", "loopback"])
def test_a_retry_does_not_reach_the_leader_before_the_last_one(make_world, prefix, listen):
    first, last = "bc"
    world = make_world(prefix, is_peered=True, listen=listen)
    world.elect(first)
    for member in (world.b, world.c):
        world.a.wait_until("watch-ports", member, "UP")
    for name in (first, last):
        world.elect(name)
        for host in world.hosts.values():
            host.wait_until("last-leader", world.hosts[name], "UP")
            # A proxy that has just started notices the leader only with a request.
            assert get(host.connect("127.0.0.1", OWN_PORT), client_proxy.HEALTH_PATH)[0] == 200
        assert post(connect_like_nginx(world)) == 202
    world.elect(None)
    for host in world.hosts.values():
        host.wait_until("last-leader", world.hosts[first], "NOLB")
    for service in world.hosts[last].services:
        service.stop()
    with ThreadPoolExecutor() as pool:
        held = [pool.submit(post, connect_like_nginx(world)) for _request in range(4)]
        wait_until_held(*((world.a, "hold") if listen == "private" else (world.hosts[last], "service")))
        world.elect("a")
        assert [each.result() for each in held] == [202] * 4
    assert world.receivers() == [first, last, *"aaaa"]


@pytest.mark.parametrize("listen", ["wildcard", "loopback"])
def test_what_has_state_stays_with_the_called_member(make_world, listen):
    world = start(make_world, "c", listen=listen, **LOCAL_FILTERS)
    websocket = open_websocket(connect_like_nginx(world))
    bodies = {
        call("eth_getFilterChanges"): "a",
        b'{"method" :\n"admin_nodeInfo"}': "a",
        call("eth_getTransactionCount", "eth_newBlockFilter"): "a",
        call("eth_getTransactionCount", "eth_sendRawTransaction"): "c",
        b'{"method":"eth_call","params":["eth_newFilter"]}': "c",
    }
    for body in bodies:
        assert post(connect_like_nginx(world), body) == 202
    assert [(each.member, each.port) for each in world.received] == [(name, PORTS[0]) for name in bodies.values()]
    world.elect(None)
    assert post(connect_like_nginx(world)) == 202
    world.elect("b")
    assert (world.receivers()[-1], ask_name(websocket)) == ("c", "a")


def test_a_websocket_at_the_proxys_own_port_reaches_the_clients_second_port(make_world):
    world = start(make_world, "c", is_peered=True)
    world.c.services[0].stop()
    assert ask_name(open_websocket(connect_like_nginx(world))) == "c"


def test_a_refused_websocket_does_not_divert_later_calls(make_world):
    """HAProxy 2.2 changes the port of the whole connection, which a front end may share between its users."""
    world = start(make_world, "c", is_peered=True)
    connection = connect_like_nginx(world)
    upgrade = {"Upgrade": "websocket", "Connection": "upgrade", "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA=="}
    assert (get(connection, "/refused", upgrade)[0], post(connection)) == (400, 202)
    assert [(each.member, each.port) for each in world.received] == [("c", PORTS[0])]


def test_a_filter_call_waits_for_a_client_that_is_not_current(make_world, tune):
    tune(restart_checks=3)
    world = start(make_world, "c", **LOCAL_FILTERS)
    websocket, head = open_websocket(world.connect()), world.heads["a"]
    head.is_stale = head.is_unconfirmed = True
    world.a.wait_until("gate", world.a, "DOWN")
    assert (ask_name(websocket), ask_name(open_websocket(world.connect()))) == ("", "c")
    assert get(world.connect(), client_proxy.HEALTH_PATH) == (503, client_proxy.NOT_CURRENT)
    head.is_stale = False  # its head may still be an abandoned block
    world.a.wait_until("client-usable", world.a, "UP")
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, world.connect(), call("eth_getFilterChanges"))
        opening = pool.submit(open_websocket, world.connect())
        wait_until_held(world.a)
        assert not world.received
        head.is_unconfirmed = False
        assert (held.result(), ask_name(opening.result())) == (202, "a")
    assert world.receivers() == ["a"]


@pytest.mark.parametrize("listen", ["wildcard", "loopback"])
def test_only_a_filter_poll_waits_for_a_committed_head(make_world, listen):
    world = start(make_world, "a", listen=listen, **LOCAL_FILTERS)
    world.a.wait_until("client-committed", world.a, "UP")
    websocket, poll = open_websocket(connect_like_nginx(world)), call("eth_blockNumber", "eth_getFilterChanges")
    world.heads["a"].is_ahead = True
    world.a.wait_until("client-committed", world.a, "DOWN")
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, connect_like_nginx(world), poll)
        wait_until_held(world.a)
        assert [post(connect_like_nginx(world), body) for body in (b"tx", call("eth_newFilter"))] == [202, 202]
        assert (len(world.received), ask_name(websocket)) == (2, "a")
        world.heads["a"].is_ahead = False
        assert held.result() == 202
    assert [(each.member, each.port, each.body) for each in world.received[2:]] == [("a", PORTS[0], poll)]


def test_a_websocket_survives_a_restart_of_all_watch_services(make_world):
    world = start(make_world, "c", **LOCAL_FILTERS)
    websocket = open_websocket(world.connect())
    for host in world.hosts.values():
        host.watch.stop()
    world.a.wait_until("gate", world.a, "NOLB")
    for host in world.hosts.values():
        with host.inside():
            Server(world, host.name, host.address, WATCH_PORT)
    world.a.wait_until("gate", world.a, "UP")
    assert ask_name(websocket) == "a"


@pytest.mark.parametrize("options", [{}, {"listen": "loopback"}, {"is_peered": True}], ids=str)
def test_only_requests_to_a_former_leaders_frozen_client_are_ended(make_world, tune, options):
    tune(frozen_checks=2)
    world = make_world(**options)
    with ThreadPoolExecutor() as pool:
        requests = {}
        for name in "bc":
            world.elect(name)
            last_hop = world.a if world.a.proxy.is_peered else world.hosts[name]
            last_hop.wait_until("client-alive", world.hosts[name], "UP")
            requests[name] = pool.submit(post, connect_like_nginx(world), b"slow")
            wait_for("the request", lambda name=name: None if name in world.receivers() else "missing", timeout=20)
        world.heads["c"].is_frozen = True
        world.elect("a")
        try:
            assert requests["c"].exception() or requests["c"].result() >= 500
            assert not isinstance(requests["c"].exception(), TimeoutError)
        finally:
            world.may_answer.set()
        assert requests["b"].result() == 202
    assert world.receivers() == ["b", "c"]


@pytest.mark.parametrize("listen", ["private", "loopback"])
@pytest.mark.parametrize("websocket_port", PORTS)
def test_the_own_port_follows_the_roles_of_the_ports_and_not_their_order(make_world, listen, websocket_port):
    world = start(make_world, "c", is_peered=True, listen=listen, websocket_port=websocket_port)
    world.only_websockets = websocket_port
    assert post(connect_like_nginx(world)) == 202
    assert [(each.member, each.port) for each in world.received] == [("c", sum(PORTS) - websocket_port)]
    open_websocket(connect_like_nginx(world))
    with world.a.inside():
        rpc_probe.require_served("a", world.a.proxy, world.routes)
        world.only_websockets = sum(PORTS) - websocket_port
        with pytest.raises(HaError, match=f"a JSON-RPC request gets status 403, .* at port {websocket_port}"):
            rpc_probe.require_served("a", world.a.proxy, world.routes)
