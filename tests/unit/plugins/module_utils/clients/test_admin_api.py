# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask a client for its admin API, and remove that from its unit."""

from __future__ import annotations

import contextlib
import http.server
import json
import threading
from types import SimpleNamespace

import pytest
from websockets.sync.server import serve

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import admin_api, load_balancer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.admin_probe import serves_admin
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd

SERVED = {"result": {"enode": "x" * 70000}}
NOT_FOUND, BUSY = {"error": {"code": -32601}}, {"error": {"code": -32005}}
UNIT = "[Service]\nExecStart=/bin/reth node --http.api \\\n  'eth, admin' --datadir /admin --ws.api=admin,net $PEERS\n"
ARGUMENTS = ["node", "--http.api", "eth, admin", "--datadir", "/admin", "--ws.api=admin,net"]


@contextlib.contextmanager
def run_server(server):
    with server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.socket.getsockname()[1]
        finally:
            server.shutdown()


def serve_http(reply):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(reply).encode())

    return run_server(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))


def serve_websockets(reply):
    """Like reth's port for WebSockets, it refuses plain HTTP."""

    def answer(connection):
        assert json.loads(connection.recv(30))["method"] == "admin_nodeInfo"
        connection.ping()
        text = json.dumps(reply)
        connection.send([text[:5], text[5:]])

    return run_server(serve(answer, "127.0.0.1", 0))


@pytest.mark.parametrize("start", [serve_http, serve_websockets])
@pytest.mark.parametrize(("reply", "expected"), [(SERVED, True), (NOT_FOUND, False), (BUSY, None), ([], None)])
def test_only_an_unknown_method_counts_as_no_admin(start, reply, expected):
    with start(reply) as port:
        assert serves_admin("127.0.0.1", port) is expected


def test_a_load_balancer_has_to_serve_each_kind_of_request():
    with serve_http({"result": "0x1"}) as port:
        assert load_balancer.find_request_error(port, ["json_rpc"]) is None
        assert load_balancer.find_request_error(port, ["json_rpc", "websocket"], 0) == "a WebSocket is refused"
    with serve_http(NOT_FOUND) as port:
        assert "-32601" in load_balancer.find_request_error(port, ["json_rpc"], 0)


@pytest.fixture
def remove(tmp_path, monkeypatch):
    monkeypatch.setattr(systemd, "daemon_reload", lambda: None)
    (tmp_path / "reth.service").write_text(UNIT)

    def call(*, is_managed=True, arguments=ARGUMENTS, check=False):
        client = SimpleNamespace(unit="reth", is_managed=is_managed, arguments=arguments)
        changes = admin_api.remove_admin(SimpleNamespace(unit_dir=str(tmp_path)), client, check=check)
        return bool(changes), (tmp_path / "reth.service").read_text()

    return call


def test_only_the_apis_change_in_the_unit(remove):
    assert remove(check=True) == (True, UNIT)
    assert remove() == (
        True,
        "[Service]\nExecStart=/bin/reth node --http.api eth --datadir /admin --ws.api=net $PEERS\n",
    )


def test_the_operators_flags_are_not_changed(remove, tmp_path):
    assert remove(is_managed=False) == (False, UNIT)
    assert remove(arguments=[*ARGUMENTS, "--ws.api=all"]) == (False, UNIT)
    (tmp_path / "reth.service.d").mkdir()
    (tmp_path / "reth.service.d" / "override.conf").write_text(UNIT)
    assert remove() == (False, UNIT)
