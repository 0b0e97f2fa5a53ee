# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the status of a member reports about its crashes, its Raft log and its block store."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import crash_loop, seal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import systemd_reply

DOWN = "127.0.0.1:1"
HEIGHT = 76  # of the recorded node


class Host:
    """A member whose Raft log has block 80."""

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.mode, self.state, self.journal = "raft", "activating", ""
        self.read_log = mock.Mock(return_value=(80, None))
        monkeypatch.setattr(seal, "highest_block", self.read_log)
        monkeypatch.setattr(status, "detect", lambda *_arguments, **_options: self.mode)
        monkeypatch.setattr(status, "_POLL_INTERVAL_S", 0.001)
        monkeypatch.setattr(status.strays, "find", mock.Mock(return_value=[]))
        monkeypatch.setattr(status.discovery, "read", mock.Mock(return_value=None))
        for module in (status, crash_loop):
            monkeypatch.setattr(module, "guard_directory", lambda _unit: str(directory))

    def run(self, argv: t.Sequence[str], **_options: t.Any) -> Result:
        if argv[0] == "journalctl":
            return Result(0, self.journal, "")
        return systemd_reply(argv, {"ActiveState": self.state})

    def read(self, address: str, **query: t.Any) -> dict[str, t.Any]:
        return status.collect(status.StatusQuery(address, unit="chain", **query), run=self.run, sleep=lambda _s: None)


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


def test_the_guard_remembers_the_height_of_a_silent_node(host, recorded_node, tmp_path):
    assert host.read(DOWN)["stored_height"] is None
    (tmp_path / "stored_height").write_text("70")
    assert host.read(DOWN)["stored_height"] == 70
    assert host.read(recorded_node("raft").address)["stored_height"] == HEIGHT


def test_only_a_member_has_crashes_and_heights(host, tmp_path):
    (tmp_path / "stored_height").write_text("70")
    (tmp_path / "crashes").write_text("4 1000\n")
    for host.mode, expected in (("raft", [4, 70, 80]), ("follower", [None, None, None])):
        read = host.read(DOWN, health=True)
        assert [read[key] for key in ("crashes", "stored_height", "logged_height")] == expected


@pytest.mark.parametrize(("crashes", "is_reported"), [(3, True), (0, False)])
def test_a_node_that_responds_between_its_crashes_still_cannot_start(
    host, recorded_node, tmp_path, crashes, is_reported
):
    host.journal = "invalid last app hash"
    (tmp_path / "crashes").write_text(f"{crashes} 1000\n")
    assert ("start" in host.read(recorded_node("raft").address)["reasons"]) is is_reported


@pytest.mark.parametrize(("health", "age_s", "logged"), [(True, 3600, 80), (True, 0, None), (False, 3600, None)])
def test_the_log_is_read_for_the_health_of_a_node_without_a_recent_block(
    host, recorded_node, monkeypatch, health, age_s, logged
):
    address = recorded_node("raft").address
    now = NodeClient(address).block(HEIGHT)["time_ns"] / 1e9 + age_s
    monkeypatch.setattr(status, "time", mock.Mock(wraps=status.time, time=lambda: now, CLOCK_MONOTONIC=1))
    assert host.read(address, health=health, newest=1)["logged_height"] == logged


def test_the_node_gets_time_to_store_the_highest_block_of_its_log(host, recorded_node, monkeypatch):
    host.read_log.return_value = HEIGHT, None
    state, heights = NodeClient.state, [HEIGHT - 3, HEIGHT - 2, HEIGHT - 1]
    monkeypatch.setattr(
        NodeClient, "state", lambda node: {**state(node), "height": heights.pop(0) if heights else HEIGHT}
    )
    read = host.read(recorded_node("raft").address, store_timeout=120)
    assert (read["logged_height"], read["height"], heights) == (HEIGHT, HEIGHT, [])


def test_a_block_that_is_never_stored_is_reported_after_the_timeout(host, recorded_node):
    read = host.read(recorded_node("raft").address, store_timeout=0)
    assert (read["logged_height"], read["height"]) == (80, HEIGHT)


@pytest.mark.parametrize(("state", "waits"), [("inactive", False), ("failed", False), ("activating", True)])
def test_a_stopped_node_is_not_waited_for(host, monkeypatch, state, waits):
    host.state, polls = state, []
    monkeypatch.setattr(status, "wait_until", lambda poll, _accept, timeout, **_how: polls.append((poll(), timeout)))
    host.read(DOWN, store_timeout=7)
    assert polls == [(not waits, 7)]


def test_a_log_that_cannot_be_read_is_unknown_and_not_empty(host, recorded_node):
    host.read_log.side_effect = seal.SealError("it is damaged")
    read = host.read(recorded_node("raft").address, store_timeout=120)
    assert (read["logged_height"], read["reasons"]["logged_height"], read["height"]) == (None, "it is damaged", HEIGHT)


def test_one_unreadable_raft_file_does_not_hide_the_blocks_of_the_others(host):
    host.read_log.return_value = 80, "it is damaged"
    read = host.read(DOWN, store_timeout=120)
    assert (read["logged_height"], read["min_logged_height"]) == (None, 80)
    assert read["reasons"]["logged_height"] == "it is damaged"
