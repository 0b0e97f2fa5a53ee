# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What becomes of a request: it is delivered to the leader once, held, or refused."""

from __future__ import annotations

import contextlib
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import proxy_rules
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain import backlog, drain
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import ExecutionClient, ExecutionError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_peers
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import nftables
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.host_port import join_address
from lab.shell import wait_for
from tests.integration.proxy.world import OWN_PORT, PORTS, WATCH_PORT, open_websocket, post


def wait_until_held(host, count, backend="leader"):
    def differs():
        found = host.stats(backend, "BACKEND")["scur"]
        return None if found == str(count) else found

    wait_for(f"{count} held requests", differs, timeout=20, interval=0.05)


def test_each_port_reaches_only_the_leader_from_the_first_request_on(make_world, prefix):
    world = make_world(prefix)
    assert [post(world.connect(port)) for port in PORTS * 3] == [202] * 6
    assert post(world.a.connect("127.0.0.1", OWN_PORT)) == 202
    assert [each[:3] for each in world.received] == [("c", port, b"tx") for port in (*PORTS * 3, PORTS[0])]


def test_a_held_request_is_delivered_once_unless_its_client_has_given_up(make_world):
    world = make_world()
    world.elect(None)
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, world.connect(), b"x" * 10**6)
        for size in (2, 20_000, 60_000):
            with contextlib.closing(world.connect(timeout=0.5)) as impatient, pytest.raises(TimeoutError):
                post(impatient, b"x" * size)
        wait_until_held(world.a, 1)  # HAProxy notices that at its next attempt to connect
        world.elect("b")
        assert held.result() == 202
    assert post(world.connect(), b"no reply") == 502
    assert [(each.member, len(each.body)) for each in world.received] == [("b", 10**6), ("b", 8)]


def test_a_url_of_60_kb_passes(make_world):
    assert post(make_world().connect(), path=f"/tx?{'x' * 60_000}") == 202


@pytest.mark.parametrize("is_evm", [False, True])
def test_a_drain_holds_the_clients_of_all_members(make_world, prefix, is_evm):
    world = make_world(prefix, is_evm=is_evm)
    world.elect("a")
    connection, url = world.connect(), f"http://{join_address(world.a.address, PORTS[0])}"
    with world.a.inside():
        drain.close_client_ports("a", PORTS, url if is_evm else "")
        with pytest.raises(ExecutionError):  # the mock knows no JSON-RPC
            ExecutionClient(url, timeout=30).chain_id()
    clients = [connection, world.connect(), world.connect(address=world.b.address), world.a.connect(world.a.address)]
    with ThreadPoolExecutor() as pool:
        held = [pool.submit(post, each) for each in clients]
        wait_until_held(world.a, 4)
        world.elect(None)
        world.elect("b")
        assert [each.result() for each in held] == [202] * 4
    assert world.receivers() == ["a"] * is_evm + ["b"] * 4


def test_a_handover_waits_until_a_removed_leader_has_stepped_down(make_world, monkeypatch):
    world = make_world()
    world.elect("c")
    participants = [world.a.address, world.b.address]
    monkeypatch.setattr(drain, "_STEP_DOWN_TIMEOUT_S", 0.2)
    monkeypatch.setattr(drain, "_LEADER_CHECK_TIMEOUT_S", 20)  # for a busy machine
    with world.b.inside():
        drain.close_client_ports("b", PORTS, "", participants=participants)
        wait_for("a failed check", lambda: None if world.b.leaders() == [] else "c passes", timeout=20)
        assert drain.wait_for_step_down("b", participants) == ["c"]
        world.leader = "a"
        assert drain.wait_for_step_down("b", participants) == []
        nftables.open_intake(nftables.intake_table("b"))
    assert post(world.connect(address=world.b.address)) == 202
    assert world.receivers() == ["a"]


def test_a_request_that_waits_at_the_drained_leader_is_dropped_if_its_client_gives_up(make_world):
    world = make_world()
    world.elect("c")
    with world.c.inside():
        drain.close_client_ports("c", PORTS, "")
    with contextlib.closing(world.connect()) as impatient:
        impatient.request("POST", "/tx", b"abandoned")
        wait_until_held(world.c, 1)
    wait_until_held(world.c, 0)
    with world.c.inside():
        nftables.open_intake(nftables.intake_table("c"))
    assert post(world.connect()) == 202
    assert [each.body for each in world.received] == [b"tx"]


def test_the_last_leader_takes_requests_while_there_is_none_unless_it_is_drained(make_world, prefix):
    world = make_world(prefix, is_peered=True)

    def wait_until_c_is(wanted):
        def differs():
            status = world.a.stats("last-leader", world.c.address)["status"]
            return None if status.startswith(wanted) else status

        wait_for(wanted, differs, timeout=20)

    world.elect("c")
    wait_until_c_is("UP")
    for name in ("c", None):
        world.elect(name)
        assert post(world.connect()) == 202
    with world.c.inside():
        drain.close_client_ports("c", PORTS, "")
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, world.connect())
        wait_until_c_is("DOWN")
        world.elect("b")
        assert held.result() == 202
    assert world.receivers() == ["c", "c", "b"]


def test_a_client_is_drained_unless_it_stays_connected_to_all_peers(make_world, prefix, monkeypatch):
    world, port = make_world(prefix, is_peered=True), PORTS[1]
    enodes = {name: f"enode://id@{join_address(host.address, port)}" for name, host in world.hosts.items()}
    monkeypatch.setattr(backlog, "read_peers", lambda _unit: client_peers.Peers("geth", enodes, None, None))
    with world.a.inside():
        for source, target in ((world.a, world.b), (world.c, world.a)):
            assert drain.with_proxy_ports("a", [1], stops_client=False) == [1, *PORTS]
            source.connect(target.address, port)
        assert drain.with_proxy_ports("a", [1], stops_client=False) == [1]
        assert drain.with_proxy_ports("a", [1], stops_client=True) == [1, *PORTS]


@pytest.mark.parametrize("listen", ["private", "loopback"])
def test_a_websocket_survives_a_short_gap_in_the_checks_but_not_a_leader_change(make_world, listen):
    world = make_world(listen=listen)
    world.elect("c")
    websocket = open_websocket(world.a.connect(world.a.proxy.service_address(PORTS[0])))
    world.elect(None)
    world.elect("c")
    websocket.sendall(b"?")
    assert websocket.recv(1) == b"c"
    world.elect("b")
    with contextlib.suppress(ConnectionResetError):
        assert websocket.recv(1) == b""


def test_a_client_waits_while_haproxy_restarts(make_world):
    world = make_world()
    for host in (world.a, world.c):
        host.stop()
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(post, world.connect())
        for host in (world.a, world.c):
            host.start()
        assert waiting.result() == 202
    assert world.receivers() == ["c"]


def test_a_pause_delays_new_connections_instead_of_refusing_them(make_world):
    world = make_world()
    established = world.connect()
    # The rules of version 1.1.0 refuse a client in this hook while HAProxy is down.
    refusal = nftables.chain_script("old", "prerouting", [f"tcp dport {PORTS[1]} reject with tcp reset"])
    world.a.load_rules(nftables.table_script("old") + refusal)
    with world.a.inside(), proxy_rules.pause_new_connections("a", world.a.proxy):
        for port in PORTS:
            with pytest.raises(socket.timeout):
                world.connect(port, timeout=0.3)
        assert post(established) == 202
    assert post(world.connect()) == 202


def test_one_client_leaves_room_for_others_and_all_clients_for_the_members(make_world):
    """The limits are scaled to 100 connections."""
    world = make_world()
    world.elect("a")

    def count_served(netns):
        for count in range(100):
            try:
                assert post(world.connect(netns=netns)) == 202
            except ConnectionError:
                return count
        return 100

    sources = [world.plug([f"{world.prefix}{number}"]) for number in (21, 22, 23)]
    assert [count_served(source) for source in sources] == [40, 40, 0]
    assert post(world.connect(address=world.b.address)) == 202


def test_a_request_is_not_passed_back_and_forth_forever(make_world):
    world = make_world()
    assert post(world.connect(), headers={"X-Evnode-Proxy": ",".join("1" * 59)}) == 503
    assert world.received == []


def test_a_request_outlasts_a_disagreement_about_the_leader(make_world):
    """Each of a and b takes the other one for the leader."""
    world = make_world()
    world.elect("c")
    for host, other in ((world.a, world.b), (world.b, world.a)):
        check = f"tcp dport {WATCH_PORT} ip daddr"
        rules = f"{check} {other.address} dnat to {world.c.address}; {check} {world.c.address} dnat to {host.address}"
        host.load_rules(f"table ip stale {{ chain nat {{ type nat hook output priority -100; {rules}; }}; }}")
    views = (["b"], ["a"])
    wait_for("the disagreement", lambda: None if (world.a.leaders(), world.b.leaders()) == views else "no", timeout=20)
    with ThreadPoolExecutor() as pool:
        passed_on = pool.submit(post, world.connect())
        with pytest.raises(TimeoutError):
            passed_on.result(timeout=1)
        for host in (world.a, world.b):
            host.load_rules("delete table ip stale")
        assert passed_on.result() == 202
    assert world.receivers() == ["c"]


@pytest.mark.parametrize("options", [{}, {"listen": "loopback"}, {"is_peered": True}], ids=str)
def test_a_request_that_a_cut_off_leader_never_acknowledges_gets_an_error(make_world, tune, options):
    tune(hold_s=3, peered_ack_timeout_s=3)
    world = make_world(**options)
    world.elect("c")
    rule = f"iif eth0 tcp dport {{ {PORTS[0]}, {OWN_PORT} }} tcp flags & syn == 0 drop"
    world.c.load_rules(f"table inet cut {{ chain cut {{ type filter hook prerouting priority -400; {rule}; }}; }}")
    assert post(world.a.connect(world.loopback) if "listen" in options else world.connect()) == 502


def test_a_request_that_fills_the_drained_leaders_buffers_is_held_too(make_world, tune):
    tune(peered_ack_timeout_s=1)
    world = make_world()
    world.elect("c")
    with world.c.inside():
        drain.close_client_ports("c", PORTS, "")
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, world.connect(), b"x" * 10**7)
        with pytest.raises(TimeoutError):
            held.result(timeout=4)
        world.elect("b")
        assert held.result() == 202
