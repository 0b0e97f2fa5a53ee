# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rendered proxy with real HAProxy and nftables, between a client and three mock members in network namespaces."""

from __future__ import annotations

import contextlib
import csv
import http.client
import http.server
import json
import os
import shutil
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import listeners, proxy_files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients.proxy import _read_version
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.client_path import query_proxy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import client_peers, client_proxy, drain
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.http_client import request as fetch
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import nftables
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.host_port import join_address
from lab.network import has_ipv6, inside
from lab.shell import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("haproxy"), reason="needs root and HAProxy")
UNIT, PORTS, WATCH_PORT = "chain", (9090, 9091), 9310


def sh(script):
    subprocess.run(["sh", "-euc", script], check=True)


class Member(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def reply(self, status):
        self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % status)

    def do_GET(self):
        if not self.headers.get("Upgrade"):
            self.reply(200 if self.server.name == self.server.world.leader else 503)
            return
        self.wfile.write(
            b"HTTP/1.1 101 X\r\nUpgrade: websocket\r\nConnection: upgrade\r\n"
            b"Sec-WebSocket-Accept: ICX+Yqv66kxgM0FcWaLWlFLwTAI=\r\n\r\n"
        )
        while self.rfile.read(1):
            self.wfile.write(self.server.name.encode())

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.world.received.append((self.server.name, self.server.server_address[1], body))
        self.close_connection = body == b"no reply"
        if not self.close_connection:
            self.reply(202)

    def log_message(self, *_arguments):
        pass


class Server(http.server.socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, world, name, port):
        self.world, self.name, address = world, name, world.proxy.members[name]
        self.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        super().__init__((address, port), Member)
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def handle_error(self, *_arguments):
        """HAProxy resets its connections."""


class World:
    """This thread is on the members' side. The client connects to member a, and c leads."""

    def __init__(self, stack, prefix, is_peered):
        self.stack, self.leader, self.received, self.other_address = stack, "c", [], f"{prefix}4"
        members = {name: f"{prefix}{number}" for number, name in enumerate("abc", 1)}
        self.proxy = client_proxy.Proxy(
            [(members["a"], port) for port in PORTS], 9311, WATCH_PORT, members, members["a"], True, is_peered
        )
        self.client_side, member_side = self.namespace(), self.namespace()
        stack.enter_context(inside(member_side))
        suffix = "/64 nodad" if ":" in prefix else "/24"
        sh("ip link set lo up")
        sh(f"ip link add name members up type veth peer name client netns {self.client_side.parts[2]}")
        sh(f"for n in 1 2 3 4; do ip address add {prefix}$n{suffix} dev members; done")
        with inside(self.client_side):
            sh(f"ip address add {prefix}9{suffix} dev client; ip link set client up")
        for name in members:
            for port in (*PORTS, WATCH_PORT):
                stack.callback(stack.enter_context(Server(self, name, port)).shutdown)
        os.mkdir(client_proxy.proxy_directory(UNIT))
        Path(client_proxy.record_path(UNIT)).write_text(json.dumps(self.proxy._asdict()))
        Path(proxy_files.server_state_path(UNIT)).write_text(proxy_files.render_server_state(self.proxy))
        Path(proxy_files.config_path(UNIT)).write_text(proxy_files.render_config(UNIT, self.proxy, _read_version()))
        nftables.load_rules(proxy_files.render_rules(UNIT, self.proxy))
        self.haproxy = self.spawn("haproxy", "-db", "-f", proxy_files.config_path(UNIT))
        wait_for("HAProxy", lambda: query_proxy(UNIT, self.proxy)["error"], timeout=30, interval=0.005)

    def spawn(self, *argv, **options):
        process = self.stack.enter_context(subprocess.Popen(argv, **options))
        self.stack.callback(process.kill)
        return process

    def namespace(self):
        holder = self.spawn("unshare", "--net", "sh", "-c", "echo; exec sleep 600", stdout=subprocess.PIPE)
        holder.stdout.readline()
        return Path(f"/proc/{holder.pid}/ns/net")

    def stats(self, backend, server):
        url = f"http://127.0.0.1:{self.proxy.port}{client_proxy.STATS_PATH};csv"
        rows = csv.DictReader(fetch(url, timeout=30, max_bytes=1 << 20).body.decode().splitlines())
        return next(row for row in rows if (row["# pxname"], row["svname"]) == (backend, server))

    def elect(self, name):
        self.leader = name
        expected = [name] if name else []
        wait_for("checks", lambda: None if query_proxy(UNIT, self.proxy)["leaders"] == expected else "old", timeout=30)

    def connect(self, port=PORTS[0], timeout=30, address=None):
        connection = http.client.HTTPConnection(address or self.proxy.address, port, timeout)
        self.stack.callback(connection.close)
        with inside(self.client_side):
            connection.connect()
        return connection


def post(connection, body=b"tx"):
    connection.request("POST", "/tx", body)
    response = connection.getresponse()
    response.read()
    return response.status


@pytest.fixture
def is_peered():
    return False


@pytest.fixture(params=["10.87.255.", "fd00:87::"])
def world(request, tmp_path, monkeypatch, is_peered):
    if ":" in request.param and not has_ipv6():
        pytest.skip("not applicable: no IPv6")
    monkeypatch.setattr(client_proxy, "PROXY_DIR", str(tmp_path))
    with contextlib.ExitStack() as stack:
        yield World(stack, request.param, is_peered)


def test_each_port_reaches_only_the_leader_from_the_first_request_on(world):
    assert [post(world.connect(port)) for port in PORTS * 3] == [202] * 6
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", world.proxy.port, 30)) as local:
        assert post(local) == 202
    assert world.received == [("c", port, b"tx") for port in (*PORTS * 3, PORTS[0])]


def test_a_held_request_is_delivered_once_unless_its_client_has_given_up(world):
    world.elect(None)
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, world.connect(), b"x" * 10**6)
        with contextlib.closing(world.connect(timeout=1)) as impatient, pytest.raises(TimeoutError):
            post(impatient)
        # HAProxy notices that at its next attempt to connect.
        wait_for("the abort", lambda: None if world.stats("leader", "BACKEND")["scur"] == "1" else "held", timeout=20)
        world.elect("b")
        assert held.result() == 202
    assert post(world.connect(), b"no reply") == 502
    assert [(name, len(body)) for name, _port, body in world.received] == [("b", 10**6), ("b", 8)]


def test_a_drain_holds_the_clients_of_the_leaders_own_proxy_but_not_its_node(world):
    world.elect("a")
    connection = world.connect()
    drain.close_client_ports(UNIT, PORTS, "http://10.87.255.1:9090")
    with (
        ThreadPoolExecutor() as pool,
        contextlib.closing(http.client.HTTPConnection(world.proxy.address, 9090)) as node,
    ):
        held = [pool.submit(post, each) for each in (connection, world.connect())]
        assert post(node, b"node") == 202
        world.elect(None)
        world.elect("b")
        assert [each.result() for each in held] == [202, 202]
    assert [name for name, _port, _body in world.received] == ["a", "b", "b"]


@pytest.mark.parametrize("is_peered", [True])
def test_the_last_leader_takes_requests_while_there_is_none_unless_it_is_drained(world):
    def wait_until_c_is(wanted):
        def differs():
            status = world.stats("last-leader", world.proxy.members["c"])["status"]
            return None if status.startswith(wanted) else status

        wait_for(wanted, differs, timeout=20)

    wait_until_c_is("UP")
    for name in ("c", None):
        world.elect(name)
        assert post(world.connect()) == 202
    drain.close_client_ports(UNIT, PORTS, "")
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, world.connect())
        wait_until_c_is("DOWN")
        nftables.open_intake(nftables.intake_table(UNIT))
        world.elect("b")
        assert held.result() == 202
    assert [name for name, _port, _body in world.received] == ["c", "c", "b"]


@pytest.mark.parametrize("is_peered", [True])
def test_a_client_is_drained_unless_it_stays_connected_to_all_peers(world, monkeypatch):
    members, port = world.proxy.members, PORTS[1]
    enodes = {name: f"enode://id@{join_address(address, port)}" for name, address in members.items()}
    monkeypatch.setattr(drain, "read_peers", lambda _unit: client_peers.Peers("geth", enodes, None, None))
    for source, target in ("ab", "ca"):
        assert drain.with_proxy_ports(UNIT, [1], stops_client=False) == [1, *PORTS]
        world.stack.enter_context(socket.create_connection((members[target], port), 30, (members[source], 0)))
    assert drain.with_proxy_ports(UNIT, [1], stops_client=False) == [1]
    assert drain.with_proxy_ports(UNIT, [1], stops_client=True) == [1, *PORTS]


def test_a_websocket_survives_a_short_gap_in_the_checks_but_not_a_leader_change(world):
    websocket = world.connect().sock
    websocket.sendall(
        b"GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: upgrade\r\n"
        b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
    )
    assert websocket.recv(999).startswith(b"HTTP/1.1 101")
    world.elect(None)
    world.elect("c")
    websocket.sendall(b"?")
    assert websocket.recv(1) == b"c"
    world.elect("b")
    with contextlib.suppress(ConnectionResetError):
        assert websocket.recv(1) == b""


def test_nothing_is_exposed_and_no_client_falls_through(world):
    assert listeners.list_addresses(PORTS[0]) == list(world.proxy.members.values())
    nftables.load_rules(nftables.replace_table_script("own", [f"tcp dport {PORTS[1]} reject with tcp reset"]))
    for target in ({"address": world.other_address}, {"port": world.proxy.port}, {"port": PORTS[1]}):
        with pytest.raises(ConnectionRefusedError):
            world.connect(**target)
    outside = world.connect()
    outside.request("GET", f"{client_proxy.STATS_PATH};csv")
    assert outside.getresponse().read() == b""
    world.haproxy.kill()
    world.haproxy.wait()
    with pytest.raises(ConnectionRefusedError):
        world.connect()
