# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make plain reth look like ev-reth to the nodes of one host, at the addresses that they would use for ev-reth.

Usage, as root and next to `proxy.py`: `python3 adapter.py PORT`. PORT is the JSON-RPC port of the adopted client.

The collection must not take this for a neighbour. So nftables redirects the nodes to it, and it connects to a
container's reth from inside that container's network namespace.
"""

from __future__ import annotations

import contextlib
import ctypes
import http.client
import importlib
import pwd
import socket
import subprocess
import sys
import threading
import time
from http.server import ThreadingHTTPServer

# The addresses are those in the projects' extra_hosts.
_CONTAINERS = {"ev-reth-sequencer": "172.31.255.1", "ev-reth-fullnode": "172.31.255.2"}
_ETH_PORT, _ENGINE_PORT, _FIRST_OWN_PORT = 8545, 8551, 18640
_NODE_ACCOUNT = "ev-node"
_BYPASS_PRIORITY = 5  # passes the client proxy, as the node does
_libc = ctypes.CDLL(None, use_errno=True)


class Network:
    """The network namespace of a container, or of the host."""

    def __init__(self, container: str | None) -> None:
        self._container, self._pid = container, ""

    def connect(self, port: int) -> socket.socket:
        try:
            connection = self._create_socket()
            connection.settimeout(30)
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_PRIORITY, _BYPASS_PRIORITY)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.connect(("127.0.0.1", port))
        except OSError:
            self._pid = ""  # the container may have been recreated
            raise
        return connection

    def _create_socket(self) -> socket.socket:
        if self._container is None:
            return socket.socket()
        inspect = ["docker", "inspect", "--format={{.State.Pid}}", self._container]
        pid = self._pid = self._pid or subprocess.run(inspect, capture_output=True, text=True, check=False).stdout
        with open(f"/proc/{pid.strip()}/ns/net", "rb") as inner, open("/proc/thread-self/ns/net", "rb") as outer:
            if _libc.setns(inner.fileno(), 0):
                raise OSError(ctypes.get_errno(), "setns")
            try:
                return socket.socket()
            finally:
                _libc.setns(outer.fileno(), 0)


def serve(network: Network, ports: tuple[int, int], first_own_port: int) -> None:
    proxy = importlib.import_module("proxy")  # only importable on the host

    class Reth(proxy.Geth):  # type: ignore[name-defined]
        def raw(self, body: bytes, headers: dict[str, str]) -> tuple[int, bytes]:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as connection:
                connection.sock = network.connect(self.port)
                connection.request("POST", "/", body, {"Content-Type": "application/json", **headers})
                response = connection.getresponse()
                return response.status, response.read()

    backends = [Reth(port) for port in ports]
    translator = proxy.Translator(*backends, builds_on_latest_state=True)
    for own_port, backend in enumerate(backends, first_own_port):
        server = ThreadingHTTPServer(("0.0.0.0", own_port), proxy.handler(translator, backend))
        threading.Thread(target=server.serve_forever, daemon=True).start()


def redirect(hook: str, match: str, ports: tuple[int, int], first_own_port: int) -> None:
    chain = f"ip adapter to_{first_own_port}"
    rules = [
        "add table ip adapter",
        f"add chain {chain} {{ type nat hook {hook} priority -101; }}",
        f"flush chain {chain}",
    ]
    for own_port, port in enumerate(ports, first_own_port):
        rules.append(f"add rule {chain} {match} tcp dport {port} redirect to :{own_port}")
    subprocess.run(["nft", "-f", "-"], input="\n".join(rules), text=True, check=True)


def main(adopted_port: int) -> None:
    own_port = _FIRST_OWN_PORT
    for container, address in _CONTAINERS.items():
        serve(Network(container), (_ETH_PORT, _ENGINE_PORT), own_port)
        redirect("prerouting", f"ip daddr {address}", (_ETH_PORT, _ENGINE_PORT), own_port)
        own_port += 2
    serve(Network(None), (adopted_port, _ENGINE_PORT), own_port)
    while not (uids := [each.pw_uid for each in pwd.getpwall() if each.pw_name == _NODE_ACCOUNT]):
        time.sleep(0.3)
    redirect("output", f"ip daddr 127.0.0.1 meta skuid {uids[0]}", (adopted_port, _ENGINE_PORT), own_port)
    threading.Event().wait()


if __name__ == "__main__":
    main(int(sys.argv[1]))
