# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A former leader that hangs is killed early, but only while that can help."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import deposed_leader
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError

HUNG = {"rpc": "refused", "term": None}


class Node:
    """The guard's configuration, and a node that leads in term 3. ``term`` is None while its Raft is silent."""

    rpc_address, raft_address, others, block_time_s = "", "", (), 1.0
    rpc, term, led_term, pid, kills = "leader", 3, 3, 7, 0
    is_member = is_flushed = has_leader = True
    blocks_per_s = elections_per_s = 0

    def is_raft_mode(self):
        return self.is_member

    def raft_node(self):
        if self.rpc in ("refused", "timeout"):
            raise RpcError(self.rpc, "")
        return {"is_leader": self.rpc == "leader"}

    def query(self, address, timeout):
        if self.term is None:
            raise RaftProbeError("no answer")
        return RaftMember("a", address, self.term)

    def query_others(self, _addresses, _timeout):
        elections, blocks = (int(rate * self.clock.now) for rate in (self.elections_per_s, self.blocks_per_s))
        return [RaftMember("b", "", 4 + elections, elections + 3 * blocks)]

    def find(self):
        return self.pid

    find_known = find

    def kill(self, pid):
        self.kills += pid == self.pid
        return True

    def run(self, seconds, **changes):
        vars(self).update(changes)
        for _poll in range(round(seconds / deposed_leader.POLL_INTERVAL_S)):
            self.clock.sleep(deposed_leader.POLL_INTERVAL_S)
            self.monitor.poll()
        return self.kills


@pytest.fixture
def node(fake_clock, monkeypatch):
    node = Node()
    monkeypatch.setattr(deposed_leader, "NodeClient", lambda _address, timeout: node)
    monkeypatch.setattr(deposed_leader, "query_member", node.query)
    monkeypatch.setattr(deposed_leader, "query_members", node.query_others)
    monkeypatch.setattr(deposed_leader, "has_no_leader", lambda *_member: not node.has_leader)
    node.clock = fake_clock
    node.monitor = deposed_leader.DeposedLeaderMonitor(
        node, node, lambda: node.led_term, lambda: node.is_flushed, fake_clock
    )
    node.run(1)
    return node


@pytest.mark.parametrize(
    "state",
    [
        HUNG,
        {**HUNG, "rpc": "follower"},
        {**HUNG, "term": 4},
        {"rpc": "refused", "has_leader": False},
        {**HUNG, "elections_per_s": 1},
    ],
    ids=str,
)
def test_it_is_killed_once_after_three_seconds(node, state):
    assert (node.run(3, **state), node.run(0.5), node.run(60)) == (0, 1, 1)


@pytest.mark.parametrize(
    "change",
    [
        pytest.param({"blocks_per_s": 1}, id="another member produces"),
        pytest.param({"is_flushed": False}, id="the flush fails"),
        pytest.param({"is_member": False}, id="a rollback"),
        pytest.param({"pid": 8}, id="a new process waits for a leader"),
        pytest.param({"rpc": "timeout"}, id="a frozen leader"),
        pytest.param({"rpc": "leader"}, id="a leader with a slow disk"),
        pytest.param({"term": 3}, id="a leader between its roles"),
        pytest.param({"rpc": "follower", "term": 4}, id="it has declined the role"),
    ],
)
def test_it_is_left_alone(node, change):
    assert node.run(60, **{**HUNG, **change}) == 0


def test_a_victory_during_the_shutdown_neither_saves_it_nor_counts_for_the_next_process(node):
    node.run(2, rpc="refused", term=4)
    assert node.run(4, term=5, led_term=5) == 1
    assert node.run(60, pid=8, term=6) == 1
