# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard reports when the Raft log that it reads is not the one that the node writes."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import raft_log_check
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.raft_log_check import (
    MAX_FAILURES,
    RaftLogCheck,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import read_status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of, write_snapshot


class FakeNode:
    """A follower at height 205 and Raft index 3, with a matching log."""

    def __init__(self, directory):
        self.directory, self.log = directory, directory / "raft-log.db"
        self.node_id, self.index, self.height, self.is_leader, self.is_up = "node-1", 3, 205, False, True
        self.write_log()
        self.check = RaftLogCheck(GuardConfig("node-1", str(self.log), "", "", [], 1.0, str(directory)), self)

    def write_log(self):
        self.log.write_bytes(log_of([entry(0, block(height)) for height in (203, 204, 205)]))

    def query(self, address):
        if not self.is_up:
            raise RaftProbeError("down")
        return RaftMember(self.node_id, address, 2, self.index)

    def state(self):
        return {"height": self.height}

    def raft_node(self):
        return {"is_leader": self.is_leader}

    def poll(self, times=MAX_FAILURES):
        for _poll in range(times):
            self.check.poll()
        return read_status(str(self.directory)).raft_log_error


@pytest.fixture
def node(tmp_path, monkeypatch):
    node = FakeNode(tmp_path)
    monkeypatch.setattr(raft_log_check, "query_member", node.query)
    return node


@pytest.mark.parametrize(
    ("damage", "error"),
    [
        pytest.param(lambda node: node.log.unlink(), "is missing or empty", id="renamed"),
        pytest.param(lambda node: node.log.write_text("other" * 999), "not a readable Raft log", id="new format"),
        pytest.param(lambda node: vars(node).update(index=4), "ends at index 3", id="no longer written"),
        pytest.param(lambda node: vars(node).update(is_leader=True, height=9), "leads at height 9", id="wrong height"),
    ],
)
def test_a_persistent_mismatch_is_reported_once_until_it_is_fixed(node, caplog, damage, error):
    damage(node)
    assert node.poll(MAX_FAILURES - 1) is None
    assert error in node.poll(1)
    assert error in node.poll()
    assert [record.levelname for record in caplog.records] == ["ERROR"]
    node.is_up = False
    assert error in node.poll()
    node.is_up, node.index, node.height = True, 3, 205
    node.write_log()
    assert node.poll(1) is None


@pytest.mark.parametrize(
    "state",
    [
        pytest.param({"index": 2}, id="the log has grown since the query"),
        pytest.param({"is_leader": True, "height": 204}, id="a block is being replicated"),
        pytest.param({"height": 9}, id="a follower's store lags"),
        pytest.param({"height": 900}, id="a follower's store is ahead"),
        pytest.param({"index": 4, "node_id": "node-1-2"}, id="a later cluster"),
        pytest.param({"index": 4, "is_up": False}, id="the node is down"),
    ],
)
def test_normal_differences_are_not_reported(node, state):
    vars(node).update(state)
    assert node.poll() is None


def test_mismatches_that_pass_do_not_add_up(node):
    for index in (4, 3) * MAX_FAILURES:
        node.index = index
        assert node.poll(1) is None


def test_the_status_includes_why_the_store_cannot_be_flushed(tmp_path, monkeypatch):
    node = FakeNode(tmp_path)
    monkeypatch.setattr(raft_log_check, "query_member", node.query)
    config = GuardConfig("node-1", str(node.log), "", "", [], 1.0, str(tmp_path))
    RaftLogCheck(config, node, flush_error=lambda: "I/O error").poll()
    assert read_status(str(tmp_path))[1:] == (None, "I/O error")


def test_a_log_may_end_before_a_received_snapshot(node):
    node.index = 900
    write_snapshot(node.directory, 2, 900, block(500))
    assert node.poll() is None


def test_an_error_of_the_log_reader_is_reported(node):
    config = GuardConfig("node-1", str(node.log), "", "", [], 1.0, str(node.directory))
    node.check = RaftLogCheck(config, node, read_error=lambda: "the snapshot is damaged")
    assert node.poll() == "the snapshot is damaged"
