# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A drain waits for a pool that one call of the node cannot empty."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain import backlog, drain
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import execution

PER_CALL = 10
DRAIN = drain.Drain("chain", [8545], "", "http://127.0.0.1:1", 1.0, 15.0)


class Leader:
    """A clock, a node with a block in each second, and its client. ``stuck`` transactions are never included."""

    def __init__(self, count, *, stuck=0, gossip=0, has_txpool_api=True):
        self.now, self.height, self.gossip, self.has_txpool_api = 0.0, 0, gossip, has_txpool_api
        self.pool, self.stuck = [f"0x{number}" for number in range(count)], [f"stuck{n}" for n in range(stuck)]

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds
        while self.height < int(self.now):
            self.height += 1
            self.pool = self.pool[PER_CALL:] + [f"gossip{self.height}-{n}" for n in range(self.gossip)]

    def state(self):
        return {"height": self.height}

    def call(self, method, _params):
        if method == execution.POOL_METHOD:
            return self.pool[:PER_CALL] + self.stuck
        if not self.has_txpool_api:
            raise execution.RefusedError("no such method")
        return {"pending": {name: {"0": ""} for name in self.pool + self.stuck}}

    def drain(self):
        with mock.patch.object(execution.ExecutionClient, "_call", self.call):
            return drain.wait_for_inclusion(DRAIN, self, self)


@pytest.fixture(autouse=True)
def peers(monkeypatch):
    found = mock.Mock(**{"is_connected_to_all.return_value": False})
    monkeypatch.setattr(backlog, "read_peers", lambda _unit: found)
    monkeypatch.setattr(backlog, "read_proxy", lambda _unit: mock.Mock())
    return found


@pytest.mark.parametrize("has_txpool_api", [True, False])
def test_the_whole_backlog_is_included(has_txpool_api):
    leader = Leader(95, has_txpool_api=has_txpool_api)
    assert leader.drain() == (True, 0) and leader.pool == []


@pytest.mark.parametrize("options", [{}, {"gossip": 5}, {"has_txpool_api": False}])
def test_a_small_pool_takes_no_more_blocks(options):
    leader = Leader(5, **options)
    assert leader.drain() == (True, 0) and leader.height == 3


@pytest.mark.parametrize("has_txpool_api", [True, False])
def test_transactions_that_no_block_takes_do_not_keep_the_ports_closed(has_txpool_api):
    leader = Leader(0, stuck=2, has_txpool_api=has_txpool_api)
    assert leader.drain() == (True, 2) and leader.height == 3


def test_a_backlog_does_not_extend_the_timeout():
    leader = Leader(1000)
    drained = leader.drain()
    assert DRAIN.timeout_s <= leader.height <= DRAIN.scrape_interval_s + DRAIN.timeout_s
    assert drained == (True, len(leader.pool))


def test_peers_have_the_backlog_too(peers):
    peers.is_connected_to_all.return_value = True
    leader = Leader(95)
    assert leader.drain() == (True, 0) and leader.height == 3


def test_a_client_that_is_down_does_not_prevent_the_stop():
    leader = Leader(95)
    leader.call = mock.Mock(side_effect=execution.DownError("refused"))
    assert leader.drain() == (True, 0)
