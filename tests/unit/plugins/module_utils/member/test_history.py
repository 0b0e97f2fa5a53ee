# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import itertools
import json
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import status as _status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import history as _history
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.history import (
    Fork,
    History,
    HistoryRecord,
    extend,
    extend_back,
    read_history,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.header_hash import header_hash
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient, RpcError


@pytest.mark.parametrize("name", ["single", "follower", "raft"])
def test_the_header_hash_matches_a_real_nodes(recorded_node: t.Any, name: str) -> None:
    node = NodeClient(recorded_node(name).address)
    newest = node.block(0)
    assert header_hash(newest["header"]["header"]) == node.p2p_head()["hash"]
    assert header_hash(node.block(newest["height"] - 1)["header"]["header"]) == newest["parent"]


Header = dict[str, t.Any]


class FakeStore:
    """A node with blocks 1 to ``height`` that counts block requests."""

    def __init__(self, height: int) -> None:
        self.headers: dict[int, Header] = {}
        self.true_hashes: dict[int, str] = {}
        """Hashes of the canonical blocks, by height."""
        self.asked = 0
        self.grow(height)

    def grow(self, height: int) -> None:
        """Append blocks up to this height, each on top of its canonical parent."""
        for number in range(len(self.headers) + 1, height + 1):
            parent = self.true_hashes[number - 1] if number > 1 else ""
            self.headers[number] = header(number, parent)
            self.true_hashes[number] = header_hash(self.headers[number])

    def plant(self, number: int) -> Fork:
        """Replace a block with a different one that has the same parent."""
        self.headers[number] = {**self.headers[number], "time": "7"}
        return Fork(number, header_hash(self.headers[number]), self.true_hashes[number])

    def block(self, height: int) -> dict[str, t.Any]:
        self.asked += 1
        if height not in self.headers:
            raise RpcError("not_found", f"block {height}: key not found")
        parent = base64.b64decode(self.headers[height]["lastHeaderHash"]).hex()
        return {"height": height, "header": {"header": self.headers[height]}, "parent": parent or None}

    def state(self) -> dict[str, t.Any]:
        return {"height": max(self.headers)}


def header(number: int, parent: str) -> Header:
    encoded = base64.b64encode(bytes.fromhex(parent)).decode()
    return {"version": {"block": "1"}, "height": str(number), "time": str(number * 10**9), "lastHeaderHash": encoded}


def compare(store: FakeStore, known: History | None = None, most: int = 1000) -> History | None:
    return extend(store, max(store.headers), known, max_blocks=most, timeout=3600)


def test_a_store_with_one_history_has_no_fork() -> None:
    assert compare(FakeStore(30)) == History(1, 30)


@pytest.mark.parametrize("heights", [[1], [12], [29], [12, 20], [12, 13]])
def test_a_planted_block_is_found(heights: list[int]) -> None:
    store = FakeStore(30)
    planted = [store.plant(height) for height in heights]
    if heights == [12, 13]:
        planted = planted[1:]  # the second is a child of the first
        store.headers[13] = header(13, header_hash(store.headers[12]))
        planted = [Fork(13, header_hash(store.headers[13]), store.true_hashes[13])]
    assert compare(store) == History(1, 30, tuple(reversed(planted)))


def test_only_new_blocks_are_read_again() -> None:
    store = FakeStore(30)
    known = compare(store)
    store.grow(33)
    fork = store.plant(31)
    store.asked = 0
    known = compare(store, known)
    assert known == History(1, 33, (fork,))
    assert store.asked == 4
    store.grow(34)
    assert compare(store, known) == History(1, 34, (fork,))


def test_a_long_gap_is_skipped_and_known_forks_are_kept() -> None:
    store = FakeStore(10)
    old = store.plant(5)
    known = compare(store)
    store.grow(200)
    new = store.plant(150)
    assert compare(store, known, most=100) == History(100, 200, (new, old))


def test_the_comparison_stops_at_its_time_limit() -> None:
    seconds = itertools.count()
    history = extend(FakeStore(100), 100, max_blocks=1000, timeout=10, monotonic=lambda: float(next(seconds)))
    assert history is not None
    assert (history.highest, 80 < history.lowest < 100) == (100, True)


def test_older_blocks_are_compared_later() -> None:
    store = FakeStore(100)
    old, new = store.plant(10), store.plant(90)
    known = compare(store, most=20)
    assert known == History(80, 100, (new,))
    known = extend_back(store, known, max_blocks=50, timeout=3600)
    assert known == History(30, 100, (new,))
    assert extend_back(store, known, max_blocks=50, timeout=3600) == History(1, 100, (new, old))


def test_a_replaced_store_is_compared_from_scratch() -> None:
    store = FakeStore(30)
    store.plant(12)
    known = compare(store)
    assert compare(FakeStore(31), known) == History(1, 31)
    assert compare(FakeStore(20), known) == History(1, 20)


def test_pruned_blocks_are_not_a_fork() -> None:
    store = FakeStore(30)
    for height in range(1, 20):
        del store.headers[height]
    assert compare(store) == History(20, 30)


def test_headers_of_another_format_are_not_a_fork() -> None:
    """These come from an earlier version, whose fields the RPC does not return, or from a different binary."""
    store = FakeStore(60)
    store.grow(60)
    for height in range(1, 30):
        store.plant(height)
    for height in range(2, 30):
        store.headers[height]["lastHeaderHash"] = base64.b64encode(b"legacy").decode()
    assert compare(store) == History(30, 60)
    for height in range(30, 60):
        store.headers[height]["lastHeaderHash"] = base64.b64encode(b"legacy").decode()
    assert compare(store) is None


def grow_with_other_hashes(store: FakeStore, height: int, **fields: str) -> None:
    for number in range(len(store.headers) + 1, height + 1):
        store.headers[number] = {**header(number, store.true_hashes[number - 1]), **fields}
        store.true_hashes[number] = f"{number:064x}"


@pytest.mark.parametrize("step", [1, 5, 10, 40])
@pytest.mark.parametrize("fields", [{}, {"newField": "1"}])
def test_a_new_hash_format_is_reported_and_is_no_fork(step: int, fields: dict[str, str]) -> None:
    store = FakeStore(100)
    fork, record = store.plant(50), HistoryRecord(t.cast(NodeClient, store))
    for height in range(100, 181, step):
        grow_with_other_hashes(store, height, **fields)
        problem = record.update()
        assert not fields or record.history.forks == (fork,)
    assert record.history.forks == (fork,) and record.history.highest <= 101
    assert "cannot be compared" in problem


def test_the_false_forks_in_an_earlier_releases_record_are_dropped() -> None:
    store = FakeStore(100)
    grow_with_other_hashes(store, 150)
    forks = [Fork(height, header_hash(store.headers[height]), f"{height:064x}") for height in range(149, 100, -1)]
    assert compare(store, History(1, 150, tuple(forks))) == History(1, 101)


def test_status_reports_a_record_that_does_not_reach_the_height(monkeypatch: pytest.MonkeyPatch) -> None:
    store, builder = FakeStore(100), _status._StatusBuilder()
    known = History(1, 100, (store.plant(50),))
    grow_with_other_hashes(store, 150)
    monkeypatch.setattr(_status, "NodeClient", lambda *_arguments, **_options: store)
    monkeypatch.setattr(_status, "read_history", lambda _path: known)
    query = types.SimpleNamespace(rpc_address="", timeout=1, unit="chain", compare=1000)
    assert _status._check_history(query, 150, builder.reasons) == known.as_dict()
    assert "from height 100 on" in builder.reasons["history"]


def test_the_record_survives_a_restart_and_is_not_written_for_each_block(tmp_path: Path) -> None:
    store = FakeStore(1500)
    fork = store.plant(1490)
    record = HistoryRecord(t.cast(NodeClient, store), str(tmp_path))
    assert record.update() == ""
    path = tmp_path / "history.json"
    assert read_history(str(path)) == record.history
    assert record.history is not None and record.history.forks == (fork,)
    for _each in range(10):
        record.update()
    assert record.history.lowest == 1
    store.grow(1501)
    before = path.read_bytes()
    record.update()
    assert path.read_bytes() == before
    store.asked = 0
    assert HistoryRecord(t.cast(NodeClient, store), str(tmp_path)).update() == ""
    assert store.asked < 1000


def test_without_a_directory_nothing_is_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    record = HistoryRecord(t.cast(NodeClient, FakeStore(5)))
    assert record.update() == ""
    assert record.history == History(1, 5)
    assert not list(tmp_path.iterdir())


def test_an_unreachable_node_or_an_invalid_response_changes_nothing(recorded_node: t.Any) -> None:
    record = HistoryRecord(NodeClient("127.0.0.1:1"))
    assert (record.update(), record.history) == ("", None)
    node = recorded_node("single")
    broken = {"status": 200, "body": json.dumps({"block": {"header": {"header": {"height": "40", "version": "x"}}}})}
    node.put("POST", "/evnode.v1.StoreService/GetBlock", {"height": "40"}, broken)
    record = HistoryRecord(NodeClient(node.address))
    with pytest.raises(AttributeError):  # the service reports it as a failed duty
        record.update()
    assert record.history is None


@pytest.mark.parametrize("content", ["", "{", "[]", '{"lowest": 1, "highest": 2}', '{"lowest": 1, "forks": [7]}'])
def test_a_corrupt_record_is_ignored(tmp_path: Path, content: str) -> None:
    (tmp_path / "history.json").write_text(content)
    assert read_history(str(tmp_path / "history.json")) is None


def test_a_full_disk_is_reported(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    def fail(*_arguments: t.Any, **_kwargs: t.Any) -> bool:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(_history, "write_atomic", fail)
    record = HistoryRecord(t.cast(NodeClient, FakeStore(5)), str(tmp_path))
    with pytest.raises(OSError, match="No space left"):
        record.update()
    assert record.history == History(1, 5)
