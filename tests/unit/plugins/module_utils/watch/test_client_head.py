# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An execution client gets requests only while it has its node's blocks, and filter calls while its head is current."""

from __future__ import annotations

import asyncio
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import DownError, ExecutionError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_proxy import Proxy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import client_head, client_routes, http_server
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig

CONFIG = WatchConfig("127.0.0.1", 9310, "127.0.0.1:7331", "127.0.0.1:5001", execution_rpc="http://127.0.0.1:8545")
DOWN, FROZEN, NO_NODE = DownError("refused"), ExecutionError("timeout"), RpcError("refused", "down")


class Member:
    """A leader, as far as Raft is concerned."""

    def __init__(self, clock, monkeypatch):
        self.clock, self.node, self.client = clock, mock.Mock(), mock.Mock()
        monkeypatch.setattr(client_head, "NodeClient", lambda *_address, **_limits: self.node)
        monkeypatch.setattr(client_head, "ExecutionClient", lambda *_url, **_limits: self.client)
        monkeypatch.setattr(http_server.LeaderRoute, "accepts_clients", lambda _route: True)
        self.head = client_head.ClientHead(CONFIG, clock)
        self.server = http_server.HttpServer(CONFIG, head=self.head)

    def poll(self, node, client, seconds=1):
        for _second in range(seconds):
            self.node.poll_height.side_effect, self.client.height.side_effect = [node], [client]
            self.clock.sleep(1)
            self.head.poll()

    def status(self, route, *, is_leader=False):
        if route in client_routes.BY_ROLE:
            return client_routes.BY_ROLE[route](self.head, is_leader)[0]
        if route in client_routes.OF_CLIENT:
            return client_routes.OF_CLIENT[route](self.head)[0]
        return self.server._render(route)[0]

    def statuses(self):
        return [self.status(route) for route in ("/leader", "/last-leader", "/client-usable", "/client-current")]


@pytest.fixture
def member(fake_clock, monkeypatch):
    return Member(fake_clock, monkeypatch)


@pytest.mark.parametrize("node", [100, NO_NODE], ids=["its node runs", "its node has exited"])
def test_a_client_that_returns_without_its_newest_block_gets_no_requests(member, node):
    member.poll(100, 100)
    assert member.statuses() == [200, 503, 200, 200]
    for client in (DOWN, FROZEN, 99):
        member.poll(node, client)
        assert member.statuses() == [503, 404, 404, 503]
    member.poll(101, 101)
    assert member.statuses() == [200, 503, 200, 200]


def test_a_restarted_client_waits_for_the_block_with_the_queued_transactions_but_not_forever(member):
    member.poll(100, 100)
    member.poll(NO_NODE, DOWN)
    member.poll(NO_NODE, 100, 12)
    member.poll(100, 100, 9)
    assert member.statuses() == [503, 404, 404, 503]
    member.poll(100, 100, 2)
    assert member.statuses() == [200, 503, 200, 200]


def test_a_block_between_the_two_readings_is_no_lag(member):
    def execute_and_store():
        member.node.poll_height.return_value = 101
        return 100

    member.node.poll_height.return_value, member.client.height.side_effect = 100, execute_and_store
    member.head.poll()
    assert member.status("/leader") == 200


def test_a_client_that_this_service_has_never_reached_is_not_judged(member):
    member.poll(100, DOWN, 60)
    assert [member.status("/leader"), member.status("/client-alive")] == [200, 200]


def test_a_frozen_client_keeps_its_requests_only_while_its_member_leads(member):
    member.poll(100, 100)
    member.poll(100, FROZEN, 5)
    assert [member.status(route) for route in ("/leader", "/last-leader", "/client-alive")] == [200, 404, 200]
    member.poll(100, FROZEN, 10)
    assert [member.status(route) for route in ("/last-leader", "/client-alive", "/client-usable")] == [503] * 3
    assert member.status("/client-alive", is_leader=True) == 200


@pytest.mark.parametrize(("node", "client"), [(NO_NODE, 100), (100, 101)], ids=["node is down", "abandoned block"])
def test_the_head_counts_as_current_for_the_time_of_a_restart(member, node, client):
    member.poll(100, 100, 60)
    member.poll(node, client, 29)
    assert [member.status("/client-usable"), member.status("/client-current")] == [200, 503]
    member.poll(node, client, 3)
    assert member.status("/client-usable") == 503


def test_a_client_that_always_executes_the_next_block_is_current(member):
    for height in range(100, 160):
        member.poll(height, height + 1)
    assert [member.status("/client-current"), member.status("/client-committed")] == [200, 200]


@pytest.mark.parametrize(("node", "polls"), [(100, 2), (NO_NODE, 1)], ids=["no quorum", "its node has exited"])
def test_a_head_that_the_node_has_not_stored_is_not_committed(member, node, polls):
    assert member.status("/client-committed") == 503
    member.poll(100, 100)
    member.poll(node, 100)
    assert member.status("/client-committed") == 200
    member.poll(node, 101, polls)
    assert member.status("/client-committed") == 503
    member.poll(101, 101)
    assert member.status("/client-committed") == 200


def test_no_head_counts_as_committed_during_a_planned_stop(member, monkeypatch):
    member.poll(100, 100)
    monkeypatch.setattr(client_head, "is_drained", lambda _unit: True)
    assert [member.status("/client-committed"), member.status("/client-current")] == [503, 200]


@pytest.mark.parametrize(("reply", "expected"), [((200, b"106\n"), 503), ((200, b"105\n"), 200), ((503, b"no"), 200)])
def test_a_member_that_gets_no_blocks_is_current_only_while_the_leader_has_none(member, monkeypatch, reply, expected):
    proxy = Proxy([], 9311, 9310, {"a": "127.0.0.1", "b": "127.0.0.2"}, "127.0.0.1", True, is_peered=True)
    monkeypatch.setattr(client_head, "read_proxy", lambda _unit: proxy)
    monkeypatch.setattr(client_head, "request", lambda _url, **_limits: mock.Mock(status=reply[0], body=reply[1]))
    member.head.poll_leader()
    member.poll(100, 100, 60)
    assert member.status("/client-usable") == expected


@pytest.mark.parametrize(("is_leader", "expected"), [(False, [503, 503, 404]), (True, [200, 200, 200])])
def test_a_former_leader_steps_aside_once_a_proxy_has_seen_a_newer_one(member, monkeypatch, is_leader, expected):
    monkeypatch.setattr(http_server.LeaderRoute, "accepts_clients", lambda _route: is_leader)
    member.poll(100, 100)

    async def check(value):
        reader, writer = asyncio.StreamReader(), mock.Mock(drain=mock.AsyncMock())
        reader.feed_data(f"GET /last-leader HTTP/1.0\r\nx-evnode-superseded: {value}\r\n\r\n".encode())
        await member.server._reply(reader, writer)
        return int(writer.write.call_args.args[0].split()[1])

    assert [asyncio.run(check(value)) for value in ("", "0", "1")] == expected
