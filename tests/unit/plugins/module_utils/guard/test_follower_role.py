# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How the guard knows that the node still has its follower role."""

from __future__ import annotations

import contextlib
import http.server
import socket
import threading
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import follower_role
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import http_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_store import LogTail
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import wait_until

FOLLOWER, LEADER = b'{"is_leader": false}', b'{"is_leader": true}'


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.server.paths.append(self.path)
        self.server.connections.append(self.connection)
        if self.server.body is None:
            self.close_connection = True
            return
        self.send_response(200)
        self.send_header("Content-Length", str(len(self.server.body)))
        self.end_headers()
        self.wfile.write(self.server.body)

    def log_message(self, *_arguments):
        pass


class Node(http.server.ThreadingHTTPServer):
    """An RPC server that keeps connections open. If ``body`` is None, it closes them without a response."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.body, self.tail, self.paths, self.connections = FOLLOWER, LogTail(1, 1, 1), [], []

    def close_connections(self):
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


@pytest.fixture
def node():
    with Node() as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        yield server
        server.shutdown()
        thread.join()
        server.close_connections()


@pytest.fixture
def kept(monkeypatch):
    """The guard's ends of its connections."""
    sockets, request = [], http_client.request

    def record(url, *, timeout, keep):
        return request(url, timeout=60 * timeout, keep=lambda sock: (sockets.append(sock), keep(sock)))

    monkeypatch.setattr(http_client, "request", record)
    yield sockets
    for sock in sockets:
        sock.close()


@pytest.fixture
def role(node, kept, fake_clock):
    fake_clock.now = 100.0
    return follower_role.FollowerRole(f"127.0.0.1:{node.server_port}", lambda: node.tail, fake_clock)


def are_open(sockets):
    return [sock.fileno() >= 0 for sock in sockets]


def test_the_role_lasts_until_the_node_closes_the_connection(role, node):
    assert not role.is_active()
    role.poll()
    role.poll()
    assert role.is_active()
    assert node.paths == ["/raft/node"]
    node.close_connections()
    wait_until(role.is_active, lambda is_active: not is_active, timeout=60, interval=0.01)
    assert not role.is_active()
    role.poll()
    assert role.is_active(), "it has restarted as a follower"


def test_the_check_does_not_wait(role):
    role.poll()
    with mock.patch.object(follower_role.select, "select", return_value=([], [], [])) as select:
        assert role.is_active()
    assert select.call_args.args[3] == 0


def test_an_old_connection_is_replaced(role, kept, fake_clock):
    role.poll()
    fake_clock.now = 104.9
    role.poll()
    assert are_open(kept) == [True]
    fake_clock.now = 105.0
    role.poll()
    assert are_open(kept) == [False, True]
    assert role.is_active()


def test_an_elected_follower_keeps_its_role_while_the_connection_is_open(role, node, kept, fake_clock):
    role.poll()
    node.body, node.tail = LEADER, LogTail(2, 2, 2)
    fake_clock.sleep(6)
    role.poll()
    assert role.is_active()
    assert are_open(kept) == [True, False]


def test_a_leader_is_asked_once_per_term(role, node):
    node.body = LEADER
    role.poll()
    node.body, node.tail = FOLLOWER, LogTail(1, 1, 2)
    role.poll()
    assert (role.is_active(), len(node.paths)) == (False, 1)
    node.tail = LogTail(2, 3, 3)
    role.poll()
    assert role.is_active()


@pytest.mark.parametrize("body", [None, b"not JSON", b"[]", b"{}"])
def test_a_node_without_raft_is_asked_again_only_when_the_log_grows(role, node, kept, body):
    """It logs a stack trace for each request."""
    node.body = body
    role.poll()
    role.poll()
    assert (role.is_active(), len(node.paths), any(are_open(kept))) == (False, 1, False)
    node.body, node.tail = FOLLOWER, LogTail(1, 1, 2)
    role.poll()
    assert role.is_active()


def test_a_node_without_a_raft_log_is_not_asked(role, node):
    node.tail = LogTail()
    role.poll()
    assert node.paths == []


@pytest.mark.parametrize("kind", ["refused", "timeout"])
def test_a_node_that_does_not_respond_is_asked_again(role, kind):
    """Raft receives entries before ev-node takes a role and opens its RPC port."""
    with mock.patch.object(http_client, "request", side_effect=http_client.HttpError(kind, "http://node", "silent")):
        role.poll()
    assert not role.is_active()
    role.poll()
    assert role.is_active()


def test_a_connection_that_cannot_be_renewed_stops_proving_the_role(role, fake_clock, monkeypatch):
    role.poll()
    monkeypatch.setattr(http_client, "request", mock.Mock(side_effect=http_client.HttpError("timeout", "", "")))
    for seconds, is_active in ((6.5, True), (1, False)):
        fake_clock.sleep(seconds)
        role.poll()
        assert role.is_active() is is_active
