# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import struct

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_store
from tests.unit.plugins.module_utils.raft_log import SEALED_LOG, block, branch, entry, key, leaf, log_of, meta


@pytest.fixture
def log(tmp_path):
    """The log of a member, as sealing leaves it."""
    path = tmp_path / "raft-log.db"
    path.write_bytes(SEALED_LOG)
    return path


def test_a_sealed_log_holds_one_entry_and_no_block(log):
    assert (raft_store.last_index(str(log)), raft_store.newest_block(str(log))) == (1, 0)
    assert not raft_store.holds_blocks(str(log.parent))
    (log.parent / "snapshots" / "2-968-1795547294372").mkdir(parents=True)
    assert raft_store.holds_blocks(str(log.parent)), "a snapshot is blocks"


def test_a_write_is_told_by_size_or_time_but_not_within_one_tick_of_the_clock(log):
    assert raft_store.last_write(str(log)) is None
    os.utime(log, ns=(0, 10**18))
    before = raft_store.last_write(str(log))
    assert before == raft_store.last_write(str(log))
    os.utime(log, ns=(0, 10**18 + 1))
    assert before != raft_store.last_write(str(log))
    assert raft_store.last_write(str(log.parent / "missing")) is None


def test_no_log_holds_nothing(tmp_path):
    assert raft_store.last_index(str(tmp_path / "raft-log.db")) == 0
    assert not raft_store.holds_blocks(str(tmp_path))


def far_away():
    """A log whose root lies beyond what any file can hold, as one may look that is just being written."""
    data = bytearray(SEALED_LOG)
    for start in (0, 4096):
        data[start + 32 : start + 40] = b"\xff" * 8
    return bytes(data)


@pytest.mark.parametrize("damage", [b"not a database" * 500, SEALED_LOG[:4096], b"\0" * 32768, far_away()])
def test_a_file_that_cannot_be_read_is_an_error_and_not_empty(log, damage):
    log.write_bytes(damage)
    for read in (raft_store.last_index, raft_store.read_tail):
        with pytest.raises(raft_store.RaftStoreError, match=r"raft-log.db is not a readable Raft log"):
            read(str(log))


def test_the_greatest_key_of_a_deep_tree_by_the_newer_meta_page(log):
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
    with pytest.raises(raft_store.RaftStoreError):  # a tree that points at itself
        raft_store.last_index(str(log))


@pytest.mark.parametrize(
    ("at", "field"), [(16, 0xED0CDAEE), (20, 3), (24, 8192)], ids=["magic", "version", "page size"]
)
def test_a_newer_meta_page_that_is_none_does_not_count(log, at, field):
    """As while it is written."""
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
def test_the_newest_block_is_found_below_entries_that_are_none(log, block):
    entries = [entry(5, b"conf"), entry(0, b"\x08\x01"), entry(0, block), entry(4), entry(4)]
    log.write_bytes(log_of(entries))
    assert (raft_store.newest_block(str(log)), raft_store.last_index(str(log))) == (205, 5)


def test_an_entry_that_is_no_block_is_not_passed_over(log):
    log.write_bytes(log_of([entry(0, BLOCK_205), entry(0, b"something else")]))
    with pytest.raises(raft_store.RaftStoreError, match="is not an ev-node block"):
        raft_store.newest_block(str(log))


@pytest.mark.parametrize("term", [3, 127, 128, 40000])
def test_the_newest_term_until_its_leader_makes_a_block(log, term):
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


def test_what_the_node_writes_during_a_read_is_read_again(log, monkeypatch):
    """The node writes between two reads of a page, as often as ``writes`` has something."""
    writes = [log_of([entry(1, term=3)]), far_away()]
    log.write_bytes(log_of([entry(1, term=2)]))
    pread = os.pread

    def write_before(fd, count, offset):
        if offset and writes:
            data = bytearray(writes.pop())
            data[4096 + 64 : 4096 + 72] = (9 - len(writes)).to_bytes(8, "little")  # the number of the transaction
            log.write_bytes(data)
        return pread(fd, count, offset)

    monkeypatch.setattr(os, "pread", write_before)
    assert raft_store.read_tail(str(log)).term == 3


def test_a_log_that_never_rests_is_an_error(log, monkeypatch):
    numbers = iter(range(100))
    monkeypatch.setattr(raft_store, "last_transaction", lambda _path: next(numbers))
    with pytest.raises(raft_store.RaftStoreError, match="changed during each of 5 reads"):
        raft_store.read_tail(str(log))


def test_a_page_of_any_size_fills_no_memory(log):
    large = bytearray(SEALED_LOG)
    for meta_page in (0, 4096):
        root = int.from_bytes(large[meta_page + 32 : meta_page + 40], "little") * 4096
        large[root + 12 : root + 16] = b"\xff" * 4
    log.write_bytes(large)
    with pytest.raises(raft_store.RaftStoreError, match="a page is too large: 4294967296 times 4096 bytes"):
        raft_store.last_index(str(log))


def test_only_a_plain_file_is_a_raft_log(tmp_path):
    os.mkfifo(tmp_path / "raft-log.db")
    # With a writer, so that opening it does not wait for one.
    writer = os.open(tmp_path / "raft-log.db", os.O_RDWR)
    with pytest.raises(raft_store.RaftStoreError, match="is not a regular file"):
        raft_store.last_index(str(tmp_path / "raft-log.db"))
    os.close(writer)
