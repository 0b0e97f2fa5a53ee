# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import struct
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_store
from tests.unit.plugins.module_utils.raft_log import (
    SEALED_LOG,
    block,
    branch,
    entry,
    key,
    leaf,
    log_of,
    meta,
    write_vote,
)


@pytest.fixture
def log(tmp_path):
    """A member's Raft log right after sealing."""
    path = tmp_path / "raft-log.db"
    path.write_bytes(SEALED_LOG)
    return path


def test_a_sealed_log_holds_one_entry_and_no_block(log):
    assert (raft_store.last_index(str(log)), raft_store.newest_block(str(log))) == (1, 0)
    assert not raft_store.holds_blocks(str(log.parent))
    (log.parent / "snapshots" / "2-968-1795547294372").mkdir(parents=True)
    assert raft_store.holds_blocks(str(log.parent)), "a snapshot is blocks"


def test_a_transaction_in_either_meta_page_changes_the_marker(log):
    markers = []
    for first, second in ((6, 7), (6, 7), (8, 7), (8, 9)):
        log.write_bytes(meta(0, 2, first) + meta(1, 2, second))
        markers.append(raft_store.read_change_marker(str(log)))
    assert markers[0] == markers[1] and len(set(markers)) == 3
    log.write_bytes(bytes(4096) + meta(1, 2, 9))
    assert raft_store.read_change_marker(str(log)) is None is raft_store.read_change_marker(f"{log}.missing")


def test_a_missing_log_is_empty(tmp_path):
    assert raft_store.last_index(str(tmp_path / "raft-log.db")) == 0
    assert not raft_store.holds_blocks(str(tmp_path))


def log_with_invalid_root():
    """Return a log whose root page is beyond any possible file size, as a log may appear during a write."""
    data = bytearray(SEALED_LOG)
    for start in (0, 4096):
        data[start + 32 : start + 40] = b"\xff" * 8
    return bytes(data)


@pytest.mark.parametrize("damage", [b"not a database" * 500, SEALED_LOG[:4096], b"\0" * 32768, log_with_invalid_root()])
def test_a_file_that_cannot_be_read_is_an_error_and_not_empty(log, damage):
    log.write_bytes(damage)
    for read in (raft_store.last_index, raft_store.read_tail):
        with pytest.raises(raft_store.RaftStoreError, match=r"raft-log.db is not a readable Raft log"):
            read(str(log))


def test_the_last_index_of_a_deep_tree_uses_the_newer_meta_page(log):
    pages = [
        meta(0, 2, 6),
        meta(1, 3, 7),
        leaf(2, []),
        leaf(3, [(1, b"conf", struct.pack("<QQ", 4, 0)), (1, b"logs", struct.pack("<QQ", 5, 0))]),
        leaf(4, [(0, b"\xff" * 8, b"")]),
        branch(5, [(key(1), 6), (key(300), 7)]),
        leaf(6, [(0, key(1), b"x"), (0, key(299), b"x")]),
        leaf(7, [(0, key(300), b"x"), (0, key(1037), b"x")]),
    ]
    log.write_bytes(b"".join(pages))
    assert raft_store.last_index(str(log)) == 1037
    pages[5] = branch(5, [(key(1), 5)])
    log.write_bytes(b"".join(pages))
    with pytest.raises(raft_store.RaftStoreError):  # a tree with a cycle
        raft_store.last_index(str(log))


@pytest.mark.parametrize(
    ("at", "field"), [(16, 0xED0CDAEE), (20, 3), (24, 8192)], ids=["magic", "version", "page size"]
)
def test_an_invalid_newer_meta_page_is_ignored(log, at, field):
    """This happens while the page is being written."""
    bucket = [(1, b"logs", struct.pack("<QQ", 4, 0))]
    newer = bytearray(meta(1, 3, 7))
    newer[at : at + 4] = struct.pack("<I", field)
    pages = [meta(0, 2, 6), bytes(newer), leaf(2, bucket), leaf(3, []), leaf(4, [(0, key(21), b"x")])]
    log.write_bytes(b"".join(pages))
    assert raft_store.last_index(str(log)) == 21


BLOCK_205 = b"\x08\xcd\x01\x22\x04hash"


@pytest.mark.parametrize(
    "block", [*(BLOCK_205 + b"a" * length for length in (0, 40, 300, 70000)), b'{"height":205,"hash":"aGFzaA"}']
)
def test_the_newest_block_is_found_behind_non_block_entries(log, block):
    entries = [entry(5, b"conf"), entry(0, b"\x08\x01"), entry(0, block), entry(4), entry(4)]
    log.write_bytes(log_of(entries))
    assert (raft_store.newest_block(str(log)), raft_store.last_index(str(log))) == (205, 5)


def test_a_command_entry_that_is_not_a_block_is_an_error(log):
    log.write_bytes(log_of([entry(0, BLOCK_205), entry(0, b"something else")]))
    with pytest.raises(raft_store.RaftStoreError, match="is not an ev-node block"):
        raft_store.newest_block(str(log))


@pytest.mark.parametrize("term", [3, 127, 128, 40000])
def test_the_newest_term_before_and_after_its_leaders_first_block(log, term):
    earlier = [entry(5, b"conf", term=1), entry(1), entry(0, block(204, 99)), entry(4), entry(0, block(205)), entry(4)]
    log.write_bytes(log_of([*earlier, entry(1, term=term), entry(4, term=term)]))
    assert raft_store.read_tail(str(log)) == (term, 7, 8, False, 205)
    assert [height for height, _time in raft_store.blocks(str(log))] == [205, 204]
    assert (204, 99) in raft_store.blocks(str(log))
    log.write_bytes(log_of([*earlier, entry(1, term=term), entry(0, block(206), term=term)]))
    newest = raft_store.read_tail(str(log))
    assert newest == (term, 0, 8, True, 206)


def test_a_log_without_blocks_or_entries_has_a_newest_term_too(log):
    assert raft_store.read_tail(str(log)) == raft_store.LogTail(1, 1, 1)
    log.unlink()
    assert raft_store.read_tail(str(log)) == raft_store.LogTail()


def test_a_read_is_retried_if_the_node_writes_during_it(log, monkeypatch):
    """The node writes between two page reads, once for each item of ``writes``."""
    writes = [log_of([entry(1, term=3)]), log_with_invalid_root()]
    log.write_bytes(log_of([entry(1, term=2)]))
    pread = os.pread

    def write_before(fd, count, offset):
        if offset and writes:
            data = bytearray(writes.pop())
            data[4096 + 64 : 4096 + 72] = (9 - len(writes)).to_bytes(8, "little")  # the transaction ID
            log.write_bytes(data)
        return pread(fd, count, offset)

    monkeypatch.setattr(os, "pread", write_before)
    assert raft_store.read_tail(str(log)).term == 3


def test_a_log_that_changes_during_every_read_is_an_error(log, monkeypatch):
    numbers = iter(range(100))
    monkeypatch.setattr(raft_store, "last_transaction", lambda _path: next(numbers))
    with pytest.raises(raft_store.LogBusyError, match="changed during each of 5 reads"):
        raft_store.read_tail(str(log))


def test_an_oversized_page_is_rejected(log):
    large = bytearray(SEALED_LOG)
    for meta_page in (0, 4096):
        root = int.from_bytes(large[meta_page + 32 : meta_page + 40], "little") * 4096
        large[root + 12 : root + 16] = b"\xff" * 4
    log.write_bytes(large)
    with pytest.raises(raft_store.RaftStoreError, match="a page is too large: 4294967296 times 4096 bytes"):
        raft_store.last_index(str(log))


def test_a_raft_log_must_be_a_regular_file(tmp_path):
    os.mkfifo(tmp_path / "raft-log.db")
    # Keep a writer open, so that opening the pipe does not block.
    writer = os.open(tmp_path / "raft-log.db", os.O_RDWR)
    with pytest.raises(raft_store.RaftStoreError, match="is not a regular file"):
        raft_store.last_index(str(tmp_path / "raft-log.db"))
    os.close(writer)


def write_blocks(log, *blocks):
    """Write a log of (term, height) pairs, with a barrier before each block."""
    pairs = [(entry(4, term=term), entry(0, block(height), term=term)) for term, height in blocks]
    log.write_bytes(log_of([item for pair in pairs for item in pair]))
    return str(log)


def test_a_scan_ends_at_a_known_entry(log):
    path = write_blocks(log, (2, 205), (3, 150), (3, 151))
    assert raft_store.scan(path, {(4, 3, 150), (6, 2, 151)}) == ([(4, 3, 150), (5, 3, 0), (6, 3, 151)], None)


def test_a_long_scan_keeps_only_the_last_block_of_each_older_term(log, monkeypatch):
    monkeypatch.setattr(raft_store, "RECENT_ENTRIES", 3)
    path = write_blocks(log, (1, 203), (1, 204), (2, 149), (2, 150), (2, 151))
    assert [found.height for found in raft_store.scan(path).entries] == [204, 150, 0, 151]
    assert raft_store.scan(path, {(2, 1, 203)}).entries[0] == (2, 1, 203)


@pytest.mark.parametrize("index", [2, 3])
def test_entries_that_are_out_of_order_are_an_error(log, index):
    bucket = leaf(2, [(1, b"logs", struct.pack("<QQ", 3, 0))])
    entries = leaf(3, [(0, key(index), entry(0, block(7))), (0, key(2), entry(4))])
    log.write_bytes(meta(0, 2, 6) + meta(1, 2, 7) + bucket + entries)
    with pytest.raises(raft_store.RaftStoreError, match="out of order") as error:
        raft_store.read_tail(str(log))
    assert not isinstance(error.value, raft_store.LogBusyError)


def test_appends_during_a_long_scan_do_not_make_it_fail(log, monkeypatch):
    monkeypatch.setattr(raft_store, "last_transaction", mock.Mock(side_effect=[1, *range(1, 99)]))
    log.write_bytes(log_of([entry(0, block(7)), *[entry(4)] * 50]))
    assert raft_store.read_tail(str(log)).height == 7


def test_an_error_that_repeats_at_one_entry_is_damage_even_while_the_node_writes(log, monkeypatch):
    monkeypatch.setattr(raft_store, "last_transaction", mock.Mock(side_effect=[1, 1, 2, 3, 3, 4]))
    log.write_bytes(log_of([entry(0, b"no block"), entry(0, block(7))]))
    entries, error = raft_store.scan(str(log))
    assert entries == [(2, 2, 7)] and "not an ev-node block" in error


def test_the_last_vote(tmp_path):
    path = str(tmp_path / raft_store.STABLE)
    with pytest.raises(raft_store.RaftStoreError, match="is missing"):
        raft_store.read_vote(path)
    write_vote(tmp_path, 300, "node-2:5001")
    assert raft_store.read_vote(path) == (300, "node-2:5001")
