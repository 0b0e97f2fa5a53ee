# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Three members with the rendered proxy, real HAProxy and nftables, and mock services, each in a network namespace."""

from __future__ import annotations

import contextlib
import http.client
import http.server
import json
import os
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import typing as t
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import (
    proxy_rules,
    proxy_sockets,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients.proxy_host import (
    HAS_KEEPALIVE_OPTIONS,
    read_haproxy_version,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_key, proxy_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import nftables
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.host_port import split_address
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.ip_stack import has_ipv6_stack
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import client_routes
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import proxy_files
from lab.network import inside
from lab.shell import wait_for

PORTS, WATCH_PORT, OWN_PORT = (9090, 9091), 9310, 9311
PROXY_UID, NODE_UID = 61000, 61001
_IP_TRANSPARENT, _IPV6_TRANSPARENT = 19, 75
# Passes the sockets as systemd does.
_LAUNCHER = """
import fcntl, os, sys
fds = [fcntl.fcntl(int(fd), fcntl.F_DUPFD_CLOEXEC, 500) for fd in sys.argv[1].split(",")]
for number, fd in enumerate(fds, 3):
    os.dup2(fd, number)
os.execvp(sys.argv[2], sys.argv[2:])
"""


def sh(script):
    subprocess.run(["sh", "-euc", script], check=True)


def render_config(unit, proxy, routes):
    files = proxy_files.render_files(unit, proxy, routes)
    return files["config" if read_haproxy_version() >= HAS_KEEPALIVE_OPTIONS else "config_for_old_haproxy"]


def render_rules(unit, proxy):
    return proxy_rules.insert_uid(proxy_files.render_rules(unit, proxy), unit, proxy.uid)


class Received(t.NamedTuple):
    member: str
    port: int
    body: bytes
    headers: t.Any


class ClientHead:
    """What the watch service of a member knows about its execution client."""

    height, is_behind, is_frozen, is_stale, is_unconfirmed = 1, False, False, False, False
    is_ahead = False

    def may_be_replaced(self):
        return self.is_ahead

    def is_recovering(self):
        return self.is_behind and not self.is_frozen

    def is_unusable(self):
        return self.is_frozen

    def was_current(self):
        return not self.is_stale

    def is_current(self):
        return not (self.is_stale or self.is_unconfirmed or self.is_behind)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def reply(self, status):
        self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % status)

    def do_GET(self):
        head = self.server.world.heads[self.server.name]
        is_leader = self.server.name == self.server.world.leader and not head.is_behind
        if self.path in client_routes.BY_ROLE:
            self.reply(client_routes.check_by_role(self.path, str(self.headers), head, is_leader=is_leader)[0])
            return
        if self.path in client_routes.OF_CLIENT:
            self.reply(client_routes.OF_CLIENT[self.path](head)[0])
            return
        if self.server.server_address[1] == WATCH_PORT and self.path != "/leader":
            self.reply(200 if (self.server.name, self.path) in self.server.world.watch_routes else 404)
            return
        only_websockets = self.server.world.only_websockets
        if self.headers.get("Upgrade") and only_websockets not in (None, self.server.server_address[1]):
            self.reply(403)
            return
        if self.path == "/refused":
            self.reply(400)
            return
        if not self.headers.get("Upgrade"):
            self.reply(200 if is_leader else 503)
            return
        self.wfile.write(
            b"HTTP/1.1 101 X\r\nUpgrade: websocket\r\nConnection: upgrade\r\n"
            b"Sec-WebSocket-Accept: ICX+Yqv66kxgM0FcWaLWlFLwTAI=\r\n\r\n"
        )
        while self.rfile.read(1):
            self.wfile.write(self.server.name.encode())

    def do_OPTIONS(self):
        self.close_connection = True
        if self.server.name not in self.server.world.silent:
            self.reply(503)

    def do_POST(self):
        length = int(self.headers["Content-Length"])
        body = self.rfile.read(length)
        if self.server.server_address[1] == self.server.world.only_websockets:
            self.reply(403)  # as reth
            return
        is_test_of_proxy = b"eth_chainId" in body and "X-Evnode-Proxy" in self.headers
        if len(body) == length and not is_test_of_proxy:
            port = self.server.server_address[1]
            self.server.world.received.append(Received(self.server.name, port, body, self.headers))
        if body == b"slow":
            self.server.world.may_answer.wait(300)
        self.close_connection = body == b"no reply"
        if not self.close_connection:
            self.reply(202)

    def log_message(self, *_arguments):
        pass


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    allow_reuse_address = True
    request_queue_size = 128

    def __init__(self, world, name, address, port):
        self.world, self.name = world, name
        self.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        super().__init__((address, port), Handler, bind_and_activate=False)
        if ":" in address:
            self.socket.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        self.server_bind()
        self.server_activate()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        world.stack.callback(self.stop)

    def stop(self):
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.shutdown()
        self.server_close()

    def handle_error(self, *_arguments):
        """HAProxy resets its connections."""


class Host:
    """A member. Its name is also that of its unit, because all hosts share the file system."""

    def __init__(self, world, name, proxy, other_address):
        self.world, self.name, self.proxy, self.other_address = world, name, proxy, other_address
        self.address, self.netns = proxy.address, world.plug([proxy.address, other_address])
        with self.inside():
            self.services = [Server(world, name, *listener) for listener in proxy.listeners]
            self.watch = Server(world, name, self.address, WATCH_PORT)
            self.sockets = [self._listen(sock.address) for sock in proxy_sockets.list_sockets(proxy)]
            nftables.load_rules(render_rules(name, proxy))
        runtime = Path(client_proxy.stats_socket_path(name)).parent
        runtime.mkdir()
        os.chown(runtime, PROXY_UID, PROXY_UID)
        Path(client_proxy.record_path(name)).write_text(json.dumps(proxy._asdict()))
        server_state = proxy_files.render_files(name, proxy, world.routes)["server_state"]
        Path(client_proxy.server_state_path(name)).write_text(server_state)
        Path(client_proxy.config_path(name)).write_text(render_config(name, proxy, world.routes))
        self.start()

    def inside(self):
        return inside(self.netns)

    def _listen(self, address):
        host, port = split_address(address)
        sock = self.world.stack.enter_context(socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET))
        sock.setsockopt(*((socket.IPPROTO_IPV6, _IPV6_TRANSPARENT) if ":" in host else (0, _IP_TRANSPARENT)), 1)
        if host == "::":
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        sock.bind((host, int(port)))
        sock.listen(1024)
        return sock

    def start(self):
        """Start HAProxy without any capability."""
        fds = [sock.fileno() for sock in self.sockets]
        account = ["setpriv", f"--reuid={PROXY_UID}", f"--regid={PROXY_UID}", "--clear-groups"]
        master = ["-W"] if self.world.can_reload else []
        command = [*account, "haproxy", *master, "-db", "-f", client_proxy.config_path(self.name)]
        with self.inside():
            launcher = [sys.executable, "-IS", "-c", _LAUNCHER, ",".join(map(str, fds))]
            self.haproxy = self.world.spawn(*launcher, *command, pass_fds=fds, start_new_session=True)
        self.world.stack.callback(self.stop)

    def stop(self):
        if self.haproxy.returncode is None:
            os.killpg(self.haproxy.pid, signal.SIGKILL)
        self.haproxy.wait()

    def leaders(self):
        try:
            return proxy_probe.read_leader_checks(self.name, self.proxy).leaders
        except proxy_probe.ProxyError:
            return None

    def stats(self, backend, server):
        rows = proxy_probe.read_stats(self.name)
        return next(row for row in rows if (row["# pxname"], row["svname"]) == (backend, server))

    def wait_until(self, backend, member, wanted):
        """Wait for the state of a server: UP, NOLB (it keeps its connections, and gets no new ones) or DOWN."""

        def differs():
            status = self.stats(backend, member.address)["status"]
            return None if status.startswith(wanted) else status

        wait_for(f"{backend}/{member.name} {wanted}", differs, timeout=60, interval=0.05)

    def connect(self, address, port=PORTS[0], timeout=30):
        """Connect as a program on this host."""
        return self.world.connect(port, timeout, address, self.netns)

    def add_bridge(self, *, has_br_netfilter):
        """Return the namespace of a container that is connected and masqueraded as under Docker."""
        container, gateway = self.world.namespace(), f"{self.world.inner_prefix}1"
        family, suffix = ("ip6", "/64 nodad") if ":" in gateway else ("ip", "/24")
        with self.inside():
            for tool in ("iptables", "ip6tables"):
                switch = Path(f"/proc/sys/net/bridge/bridge-nf-call-{tool}")  # of this namespace
                if has_br_netfilter or switch.exists():
                    switch.write_text(str(int(has_br_netfilter)))
            forwarding = "ipv6/conf/all/forwarding" if ":" in gateway else "ipv4/ip_forward"
            Path("/proc/sys/net", forwarding).write_text("1")
            sh(
                f"ip link add name br0 up type bridge; ip address add {gateway}{suffix} dev br0;"
                f"ip link add name port up master br0 type veth peer name eth0 netns {container.parts[2]}"
            )
            nat = "type nat hook postrouting priority 100; iifname br0 oifname eth0 masquerade"
            nftables.load_rules(f"table {family} docker {{ chain nat {{ {nat}; }}; }}")
        with inside(container):
            sh(
                f"ip address add {self.world.inner_prefix}2{suffix} dev eth0; ip link set eth0 up;"
                f"ip route add default via {gateway}"
            )
        return container

    def load_rules(self, script=None):
        with self.inside():
            nftables.load_rules(script or render_rules(self.name, self.proxy))


class World:
    """By default the client connects to member a, and c leads. ``listen``: wildcard, private or loopback."""

    def __init__(
        self,
        stack,
        prefix,
        *,
        listen="private",
        is_peered=False,
        is_evm=True,
        can_reload=False,
        has_local_filters=False,
        websocket_port=None,
        rpc=None,
    ):
        self.routes, self.only_websockets = client_proxy.Routes(has_local_filters, websocket_port), None
        self.can_reload, self.has_local_filters = can_reload, has_local_filters
        self.heads, self.may_answer = {name: ClientHead() for name in "abc"}, threading.Event()
        stack.callback(self.may_answer.set)
        self.stack, self.leader, self.received, self.prefix = stack, "c", [], prefix
        self.watch_routes, self.silent = set(), set()
        self.inner_prefix, self.client_address = "fd00:88::" if ":" in prefix else "10.87.254.", f"{prefix}9"
        self.loopback, self.client_side = "::1" if ":" in prefix else "127.0.0.1", self.namespace()
        self._suffix = "/64 nodad" if ":" in prefix else "/24"
        with inside(self.client_side):
            sh(f"ip link add name switch up type bridge; ip address add {self.client_address}{self._suffix} dev switch")
        members = {name: f"{prefix}{number}" for number, name in enumerate("abc", 1)}
        for name in members:
            proxy_key.create_key(name, PROXY_UID)
        relays = {name: {"port": OWN_PORT, "key_digest": proxy_key.read_digest(name)} for name in members}
        self.hosts = {}
        for number, (name, own) in enumerate(members.items(), 11):
            address = {"private": own, "wildcard": "::" if ":" in own else "0.0.0.0", "loopback": self.loopback}[listen]
            proxy = client_proxy.Proxy(
                [(address, port) for port in PORTS], OWN_PORT, WATCH_PORT, members, own, is_evm, is_peered,
                uid=PROXY_UID, routes_local=not is_peered, node_uid=NODE_UID if is_evm else None,
                relays=relays if listen == "loopback" else {},
                rpc_port=rpc["port"] if rpc else 0,
                rpc_addresses=proxy_sockets.list_rpc_addresses(rpc, own, has_ipv6=has_ipv6_stack()) if rpc else [],
            )  # fmt: skip
            self.hosts[name] = Host(self, name, proxy, f"{prefix}{number}")
        self.a, self.b, self.c = self.hosts.values()

    def spawn(self, *argv, **options):
        process = self.stack.enter_context(subprocess.Popen(argv, **options))
        self.stack.callback(process.kill)
        return process

    def namespace(self):
        script = "ip link set lo up; echo; exec sleep 600"
        holder = self.spawn("unshare", "--net", "sh", "-c", script, stdout=subprocess.PIPE)
        holder.stdout.readline()
        return Path(f"/proc/{holder.pid}/ns/net")

    def plug(self, addresses):
        """Return a new namespace on the switch. It connects from the first address."""
        netns = self.namespace()
        with inside(self.client_side):
            sh(f"ip link add name p{netns.parts[2]} up master switch type veth peer name eth0 netns {netns.parts[2]}")
        with inside(netns):
            first, *others = (f"ip address add {address}{self._suffix} dev eth0" for address in addresses)
            sh(";".join([first, *(f"{other} preferred_lft 0" for other in others), "ip link set eth0 up"]))
        return netns

    def elect(self, name):
        self.leader = name

        def stale():
            seen = {host.name: host.leaders() for host in self.hosts.values()}
            return None if all(leaders == ([name] if name else []) for leaders in seen.values()) else str(seen)

        wait_for("the proxies' checks", stale, timeout=30, interval=0.05)

    def connect(self, port=PORTS[0], timeout=30, address=None, netns=None):
        connection = http.client.HTTPConnection(address or self.a.address, port, timeout)
        self.stack.callback(connection.close)
        with inside(netns or self.client_side):
            connection.connect()
        return connection

    def receivers(self):
        return [each.member for each in self.received]


def post(connection, body=b"tx", headers=None, path="/tx"):
    connection.request("POST", path, body, headers or {})
    response = connection.getresponse()
    response.read()
    return response.status


def get(connection, path, headers=None):
    connection.request("GET", path, headers=headers or {})
    response = connection.getresponse()
    return response.status, response.read().decode("latin-1")


def open_websocket(connection):
    connection.sock.sendall(
        b"GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: upgrade\r\n"
        b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
    )
    assert connection.sock.recv(999).startswith(b"HTTP/1.1 101")
    return connection.sock
