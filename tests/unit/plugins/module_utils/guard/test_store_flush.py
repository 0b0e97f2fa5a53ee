# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the guard flushes the node's databases."""

from __future__ import annotations

import logging

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import store_flush
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import STORED_HEIGHT, read_height
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError


class Member:
    """A node and its store. ``height`` is None while the node is down."""

    def __init__(self, clock, directory, monkeypatch):
        self.clock, self.directory, self.link = clock, str(directory), directory / "current"
        self.height, self.logged, self.flush_error, self.calls = 7, 7, None, []
        self.link.symlink_to("modes/raft")
        monkeypatch.setattr(store_flush, "Flusher", {"store": self}.get)
        self.config = GuardConfig("node-1", "", "", "", [], 1.0, self.directory, "", "store", str(self.link))
        self.service = store_flush.StoreFlush(self.config, lambda: self.logged, self, clock)

    def poll_height(self):
        self.calls.append("query")
        if self.height is None:
            raise RpcError("refused", "down")
        return self.height

    def flush(self):
        self.calls.append("flush")
        if self.flush_error:
            raise self.flush_error

    def poll(self, after_s=0.25):
        self.calls = []
        self.clock.sleep(after_s)
        self.service.poll()
        return self.calls


@pytest.fixture
def member(fake_clock, tmp_path, monkeypatch):
    started = Member(fake_clock, tmp_path, monkeypatch)
    assert started.poll() == ["query", "flush"]
    return started


@pytest.mark.parametrize(("block_time_s", "interval_s"), [(1.0, 0.05), (0.1, 0.02)])
def test_it_polls_several_times_per_block(member, block_time_s, interval_s):
    service = store_flush.StoreFlush(member.config._replace(block_time_s=block_time_s), int, member)
    assert service.interval_s == pytest.approx(interval_s)


def test_a_block_is_flushed_when_it_is_stored_and_not_when_it_is_logged(member):
    member.logged = 8
    assert member.poll() == ["query"] == member.poll()
    assert read_height(member.directory, STORED_HEIGHT) == 7
    member.height = 8
    assert member.poll() == ["query", "flush"]
    assert read_height(member.directory, STORED_HEIGHT) == 8
    assert member.poll() == []


@pytest.mark.parametrize("logged", [7, 8], ids=["idle", "stuck"])
def test_without_progress_the_node_is_queried_once_a_second(member, logged):
    member.logged = logged
    for _poll in range(4):
        member.poll()
    assert [member.poll() for _poll in range(8)] == [[], [], [], ["query"]] * 2


def test_a_node_that_catches_up_is_flushed_at_each_poll(member):
    member.logged = 100
    for member.height in range(8, 20):
        assert member.poll() == ["query", "flush"]


def test_the_store_of_a_node_that_is_down_is_flushed_once_a_second(member):
    member.height, member.logged = None, 8
    assert [member.poll() for _poll in range(5)] == [["query", "flush"], [], [], [], ["query", "flush"]]
    assert read_height(member.directory, STORED_HEIGHT) == 7


@pytest.mark.parametrize("mode", ["single", "follower", None])
def test_the_store_is_not_opened_in_another_mode(member, mode):
    """The handover refuses to commit while a process has it open."""
    member.link.unlink()
    if mode:
        member.link.symlink_to(mode)
    member.height = member.logged = 8
    assert member.poll(1) == []


@pytest.mark.parametrize(("height", "error"), [(8, FileNotFoundError("gone")), (None, OSError("I/O error"))])
def test_a_failure_is_reported_once_and_retried_without_a_new_block(member, height, error, caplog):
    caplog.set_level(logging.INFO)
    member.height, member.flush_error = height, error
    assert member.poll(1) == ["query", "flush"] == member.poll(1)
    assert member.service.error == str(error)
    member.flush_error = None
    assert member.poll(1) == ["query", "flush"]
    assert member.service.error is None
    assert caplog.messages == [
        f"ALERT: Cannot flush the block store, so a power loss can lose blocks: {error}",
        "The guard can flush the block store again.",
    ]


def test_a_missing_store_is_no_error_while_the_node_is_down(member, caplog):
    member.height, member.flush_error = None, FileNotFoundError("gone")
    assert member.poll(1) == ["query", "flush"]
    assert (member.service.error, caplog.messages) == (None, [])


def test_one_failed_query_does_not_delay_the_flush_of_the_next_block(member):
    member.logged, member.height = 8, None
    member.poll()
    member.logged = member.height = 9
    assert member.poll() == ["query", "flush"]
