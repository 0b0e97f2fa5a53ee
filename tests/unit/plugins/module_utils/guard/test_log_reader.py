# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the guard knows about the Raft log, and how much of it the guard reads."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import log_reader
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import LOGGED_HEIGHT, read_height
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_store import LogBusyError, LogTail
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of, write_snapshot


class Log:
    """A Raft log and its reader."""

    def __init__(self, directory, clock):
        self.directory, self.path, self.transaction = str(directory), directory / "raft-log.db", 10
        self.reader = log_reader.LogReader(
            GuardConfig("node-1", str(self.path), "", "raft:1", [], 1.0, self.directory), clock
        )

    def write(self, *terms, path=None):
        """Write a list of blocks for each term, starting with term 1."""
        entries = []
        for term, heights in enumerate(terms, 1):
            entries += [entry(1, term=term), *(entry(0, block(height), term=term) for height in heights)]
        self.transaction += 1
        (path or self.path).write_bytes(log_of(entries, transaction=self.transaction))

    def read(self, *terms):
        """Write these terms, if any, and poll. Return the height before the last term, and the published one."""
        if terms:
            self.write(*terms)
        self.reader.poll()
        return self.reader.required_height, read_height(self.directory, LOGGED_HEIGHT)

    def damage(self):
        self.path.write_text("no log" * 1000)
        self.reader.poll()


@pytest.fixture
def raft_port(monkeypatch):
    query = mock.Mock(side_effect=RaftProbeError("down"))
    monkeypatch.setattr(log_reader, "query_member", query)
    monkeypatch.setattr(log_reader, "has_no_leader", lambda *_member: False)
    return query


@pytest.fixture
def log(tmp_path, raft_port, fake_clock):
    return Log(tmp_path, fake_clock)


def spy(module, name):
    return mock.patch.object(module, name, wraps=getattr(module, name))


def test_a_missing_log_is_empty(log, caplog):
    assert (log.reader.tail, log.reader.required_height) == (LogTail(), 0)
    assert log.read() == (0, 0)
    assert (log.reader.tail, caplog.messages) == (LogTail(), [])


def test_the_highest_block_is_published(log):
    assert log.read([204, 205]) == (0, 205)
    assert log.read([204, 205], []) == (205, 205)
    assert log.reader.tail == LogTail(2, 4, 4, False, 205)
    assert log.read([204, 205], [150]) == (205, 205)
    assert log.read([204, 205], [150], []) == (205, 205)
    assert log.read([204, 205], [150], [206]) == (205, 206)


def test_a_truncated_block_is_forgotten(log):
    log.read([204], [205])
    assert log.read([204], [205], []) == (205, 205)
    assert log.read([204], [], [], []) == (204, 204)


@pytest.mark.parametrize("sign", ["another file", "an earlier transaction", "it was missing", "it was unreadable"])
def test_the_blocks_of_an_earlier_cluster_are_forgotten(log, sign):
    assert log.read([205], []) == (205, 205)
    if sign == "another file":
        log.write([7], [], path=log.path.with_suffix(".new"))
        log.path.with_suffix(".new").replace(log.path)
    else:
        if sign == "an earlier transaction":
            log.transaction = 2
        elif sign == "it was missing":
            log.path.unlink()
            assert log.read() == (0, 0)
        else:
            log.damage()
        log.write([7], [])
    assert log.read() == (7, 7)


def test_an_unchanged_file_is_not_parsed(log):
    with spy(log_reader, "last_transaction") as read:
        log.read([204])
        log.read()
        assert log.read([204, 205]) == (0, 205)
    assert read.call_count == 2


def test_a_file_without_a_marker_is_read_once_per_transaction(log, monkeypatch):
    monkeypatch.setattr(log_reader, "read_change_marker", lambda _path: None)
    with spy(log_reader, "scan") as read:
        log.read([204])
        log.read()
        assert log.read([204, 205]) == (0, 205)
    assert read.call_count == 2


@pytest.mark.parametrize(
    ("before", "after", "height"),
    [([[]], [[], []], 299), ([[300]], [[300], []], 300), ([[300]], [[], []], 299)],
    ids=["in a term without a block", "in a term with a block", "before a truncation"],
)
def test_an_election_needs_no_long_scan_whenever_the_guard_has_started(log, before, after, height):
    old = list(range(100, 300))
    log.read(old, *before)
    with spy(raft_store, "_parse_term") as parse:
        assert log.read(old, *after) == (height, height)
    assert parse.call_count == 2


def test_the_number_of_known_entries_is_limited(log):
    for last in range(2, 200, 20):
        log.read(range(1, last))
    assert len(log.reader._known) == raft_store.RECENT_ENTRIES


def test_a_received_snapshot_is_published_although_the_log_does_not_change(log, tmp_path, fake_clock):
    log.read([205])
    write_snapshot(tmp_path, 1, 900, block(500))
    fake_clock.sleep(1)
    assert log.read() == (0, 500)


def test_a_partly_unreadable_log_is_read_again_later(log, fake_clock):
    log.path.write_bytes(log_of([entry(0, b"no block", term=1), entry(0, block(205), term=1), entry(1, term=2)]))
    assert log.read()[0] == 205
    assert log.read([205], [206])[0] == 205 and "not an ev-node block" in log.reader.error
    fake_clock.sleep(60)
    assert log.read([205], [206, 207]) == (205, 207) and log.reader.error is None


def test_a_busy_log_is_read_again_without_an_alert(log, raft_port, caplog):
    log.read([204], [])
    with mock.patch.object(log_reader, "scan", side_effect=LogBusyError("busy")):
        assert log.read([204], [205], []) == (204, 204)
    assert log.read() == (205, 205)
    assert caplog.messages == [] == raft_port.mock_calls


def test_an_unreadable_log_is_reported_once_until_it_recovers(log, caplog):
    for alerts in (1, 2):
        log.damage()
        log.damage()
        assert caplog.text.count("ALERT: Cannot read the Raft log") == alerts
        log.read([205])


def test_with_an_unreadable_log_the_raft_port_reports_a_new_term(log, raft_port):
    log.read([205], [])
    raft_port.side_effect = [RaftMember("node-1", "raft:1", term, 9) for term in (2, 3)]
    log.damage()
    assert (log.reader.tail, log.reader.required_height, log.reader.error) == (LogTail(2, 3, 3, False, 205), 205, None)
    log.reader.poll()
    assert log.reader.tail == LogTail(3, 9, 9) and "not a readable Raft log" in log.reader.error
    raft_port.assert_called_with("raft:1")
    assert log.read([205], [], []) == (205, 205)
