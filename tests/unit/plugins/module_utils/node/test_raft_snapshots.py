# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the rollback, outage recovery and status learn from a Raft log together with its snapshots."""

from __future__ import annotations

import os
import shutil
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_snapshots, raft_store
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of, write_snapshot


@pytest.fixture
def log(tmp_path):
    """Its highest block is 9, and its newest 7."""
    (tmp_path / "raft-log.db").write_bytes(log_of([entry(0, block(9)), entry(1, term=3), entry(0, block(7), term=3)]))
    return str(tmp_path / "raft-log.db")


def read_all(log):
    return raft_snapshots.highest_block(log), raft_snapshots.newest_block(log), raft_snapshots.last_index(log)


@pytest.mark.parametrize("state", [block(300), b'{"height":300,"time":1}'])
def test_every_reader_knows_a_received_snapshot(log, tmp_path, state):
    assert read_all(log) == ((9, None), 7, 3)
    write_snapshot(tmp_path, 9, 99, block(40))
    write_snapshot(tmp_path, 10, 900, state)
    assert read_all(log) == ((300, None), 300, 900)


def test_a_snapshot_does_not_replace_a_lost_log_for_a_start(log, tmp_path):
    write_snapshot(tmp_path, 4, 900, block(300))
    os.unlink(log)
    assert raft_snapshots.last_index(log) == 0
    assert raft_snapshots.highest_block(log) == (300, f"{log} is missing or empty")


@pytest.mark.parametrize("lose", [os.unlink, lambda path: os.truncate(path, 0)])
def test_a_lost_log_does_not_prove_that_there_is_no_block(log, tmp_path, lose):
    lose(log)
    assert "is missing or empty" in raft_snapshots.highest_block(log).error
    with pytest.raises(raft_store.RaftStoreError, match="is missing or empty"):
        raft_snapshots.newest_block(log)
    assert raft_store.scan(log) == ([], None)  # the guard also runs beside an empty Raft directory
    (tmp_path / "raft-stable.db").touch()
    assert "is missing or empty" in raft_store.scan(log).error


def test_a_log_with_another_bucket_is_unreadable(log, tmp_path):
    path = tmp_path / "raft-log.db"
    path.write_bytes(path.read_bytes().replace(b"logs", b"log2"))
    assert "no bucket 'logs'" in raft_snapshots.highest_block(log).error


def test_a_snapshot_with_another_kind_of_name_is_unreadable(log, tmp_path):
    write_snapshot(tmp_path, 4, 99, block(40))
    (tmp_path / "snapshots" / "notes.txt").touch()
    assert raft_snapshots.highest_block(log) == (40, None)
    write_snapshot(tmp_path, 4, 900, block(300), suffix="-v2")
    height, error = raft_snapshots.highest_block(log)
    assert height == 40 and "-v2 is not a readable Raft snapshot" in error


def test_the_leftovers_of_a_crash_are_ignored(log, tmp_path):
    (write_snapshot(tmp_path, 1, 1, block(1)) / "state.bin").unlink()
    write_snapshot(tmp_path, 2, 1, block(5))
    write_snapshot(tmp_path, 4, 900, block(300), suffix=".tmp")
    assert read_all(log) == ((9, None), 7, 3)


def test_a_snapshot_from_before_the_first_block_is_empty(log, tmp_path):
    write_snapshot(tmp_path, 1, 2, b"")
    assert raft_snapshots.read_newest(log) == ((1, 2, 0), None)


@pytest.mark.parametrize("damage", [lambda path: path.write_text("other"), lambda path: path.touch(), os.mkfifo, str])
def test_an_unreadable_snapshot_is_reported_with_what_the_other_files_prove(log, tmp_path, damage):
    state = write_snapshot(tmp_path, 4, 900, block(300)) / "state.bin"
    state.unlink()
    damage(state)
    assert raft_snapshots.highest_block(log).height == 9
    write_snapshot(tmp_path, 4, 99, block(40))
    height, error = raft_snapshots.highest_block(log)
    assert height == 40 and "4-900-1795547294372 is not a readable Raft snapshot" in error
    with pytest.raises(raft_store.RaftStoreError, match="not a readable Raft snapshot"):
        raft_snapshots.newest_block(log)


def test_an_unreadable_log_is_reported_with_what_the_snapshot_proves(log, tmp_path):
    write_snapshot(tmp_path, 4, 900, block(300))
    (tmp_path / "raft-log.db").write_text("other" * 999)
    height, error = raft_snapshots.highest_block(log)
    assert height == 300 and "not a readable Raft log" in error


def test_an_unreadable_directory_is_an_error(log, tmp_path):
    (tmp_path / "snapshots").touch()
    assert "snapshots cannot be read" in raft_snapshots.highest_block(log).error


def test_a_snapshot_that_is_replaced_during_the_read_is_no_error(log, tmp_path, monkeypatch):
    old, newer = write_snapshot(tmp_path, 4, 99, block(40)), write_snapshot(tmp_path, 4, 900, block(300))
    shutil.rmtree(old)
    monkeypatch.setattr(raft_store, "snapshots", mock.Mock(side_effect=[[old.name], [newer.name], [newer.name]]))
    assert raft_snapshots.read_newest(log) == ((4, 900, 300), None)


def test_a_snapshot_is_not_loaded(log, tmp_path):
    os.truncate(write_snapshot(tmp_path, 4, 900, block(300)) / "state.bin", 1 << 40)
    assert raft_snapshots.newest_block(log) == 300
