# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's node is killed if its Raft port has responded, and then stays silent."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import silent_raft
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError


class Node:
    """The guard's configuration, and the node's process."""

    node_id = reported_id = "node-1"
    raft_address, mode, pid, responds, has_growing_log, kills = "", "raft", 7, True, False, 0

    def __init__(self, clock):
        self.clock = clock
        self.monitor = silent_raft.SilentRaftMonitor(self, self, lambda: self.has_growing_log * clock.now, clock)

    def is_raft_mode(self):
        return self.mode == "raft"

    def query(self, address):
        if not self.responds:
            raise RaftProbeError("no answer")
        return RaftMember(self.reported_id, address, 2)

    def find(self):
        return self.pid

    find_known = find

    def kill(self):
        self.kills += 1
        return True

    def run(self, seconds, **changes):
        vars(self).update(changes)
        for _poll in range(round(seconds / silent_raft.POLL_INTERVAL_S)):
            self.clock.sleep(silent_raft.POLL_INTERVAL_S)
            self.monitor.poll()
        return self.kills


@pytest.fixture
def node(fake_clock, monkeypatch):
    node = Node(fake_clock)
    monkeypatch.setattr(silent_raft, "query_member", node.query)
    return node


def test_a_node_that_hangs_right_after_its_start_is_killed_once(node, caplog):
    node.run(0.5)
    assert (node.run(44, responds=False), node.run(1), node.run(300)) == (0, 1, 1)
    assert caplog.messages == ["Killed the node: it stopped responding on its Raft port 45 s ago and hung."]


@pytest.mark.parametrize("change", [{"mode": "follower"}, {"mode": "single"}, {"pid": 8}, {"has_growing_log": True}])
def test_another_mode_a_new_process_or_a_working_raft_is_left_alone(node, change):
    node.run(5)
    assert node.run(300, responds=False, **change) == 0


@pytest.mark.parametrize("start", [{"responds": False}, {"reported_id": "node-1-2"}])
def test_a_process_that_never_responded_as_this_member_is_left_alone(node, start):
    node.run(5, **start)
    assert node.run(300, responds=False) == 0


def test_short_silences_and_a_suspended_host_do_not_add_up(node):
    for _time in range(3):
        node.run(1, responds=True)
        node.clock.sleep(600)
        assert node.run(40, responds=False) == 0
