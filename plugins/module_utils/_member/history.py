# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find orphaned blocks in a member's block store: blocks that are not the parent of the next block.

If a leader dies while a block is in flight, the next leader can produce another block at the same height, and each
version stays in the stores of some members. Later blocks build on one of the two. A member that holds the other keeps
following the chain, so only the parent hash in the next block reveals the fork.
"""

from __future__ import annotations

import json
import re
import time
import typing as t
from collections.abc import Callable

from .._node.header_hash import has_unknown_fields, header_hash
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError
from .._system.files import FileError, read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.trusted_path import TrustedPath, join
from .raft_record import STATE_DIRECTORIES, state_directory

_NAME = "history.json"
_MAX_RECORD_BYTES = 1 << 20
_MAX_FORKS = 100
"""A record keeps only this many forks, the newest ones."""
_MAX_NEW_BLOCKS, _NEW_TIMEOUT_S = 1000, 1.0
"""Limits for comparing new blocks in one update."""
_MAX_OLD_BLOCKS, _OLD_TIMEOUT_S = 200, 0.2
"""The same limits for the blocks from before the first update."""
_FAST_CHAIN_BLOCKS = 50
"""An update with this many new blocks compares only this many old ones, to limit its CPU time."""
WRITE_INTERVAL_BLOCKS = 100
_MAX_CONSECUTIVE_MISMATCHES = 10
"""This many mismatches in a row indicate a different header format: earlier versions have more fields."""
_REJECTION = re.compile(
    "block references do not match|invalid last (app|header) hash|diverged from raft|block hash mismatch"
    "|header hash mismatch: [0-9a-f]+ vs"
)


class Node(t.Protocol):
    """The part of ``NodeClient`` that this module uses."""

    def block(self, height: int) -> dict[str, t.Any]: ...


class Fork(t.NamedTuple):
    """A height at which the stored block is not the parent of the next block."""

    height: int
    block_hash: str
    parent_hash: str
    """The parent hash in the next block."""


class History(t.NamedTuple):
    """The range of blocks whose hash was compared with the parent hash in the next block, and the forks found."""

    lowest: int
    highest: int
    """The newest block whose parent hash was checked."""
    forks: tuple[Fork, ...] = ()
    """Newest first."""

    def as_dict(self) -> dict[str, t.Any]:
        return {**self._asdict(), "forks": [fork._asdict() for fork in self.forks]}


def extend(
    node: Node,
    newest: int,
    known: History | None = None,
    *,
    max_blocks: int,
    timeout: float,
    monotonic: Callable[[], float] = time.monotonic,
) -> History | None:
    """Extend ``known`` up to ``newest``, the height of the store, comparing at most ``max_blocks`` blocks.

    If more are missing, or reading them exceeds ``timeout``, the result starts at the oldest block that was read, and
    keeps the known forks below it. Returns None if nothing could be compared: there is no second block, or the node
    computes hashes differently.
    """
    known = known if known and known.highest <= newest and _is_current(node, known) else None
    end = max(known.highest if known else 1, newest - max_blocks)
    part = _compare(node, newest, end, monotonic() + timeout, monotonic, proven=known is not None)
    if known is None:
        return part
    if part is None:
        # If no new block could be compared, the mismatches before them have the same cause.
        return _drop_false_forks(known, 1 if newest > known.highest else _MAX_CONSECUTIVE_MISMATCHES)
    lowest = known.lowest if part.lowest <= known.highest else part.lowest
    return _drop_false_forks(_merge(lowest, newest, part, known), _MAX_CONSECUTIVE_MISMATCHES)


def is_rejection(error: str) -> bool:
    """Return whether a node has exited with this error because the next block does not build on its own."""
    return bool(_REJECTION.search(error))


def describe_unread(history: History | None, newest: int) -> str | None:
    """Return why a result of ``extend`` does not reach the height of the store, None if it does."""
    highest = history.highest if history else 1
    if highest >= newest:
        return None
    return f"this node computes header hashes differently, so its blocks cannot be compared from height {highest} on"


def _drop_false_forks(history: History, min_count: int) -> History:
    """End the history before a series of mismatches at its top that several updates have collected."""
    count = sum(fork.height == history.highest - distance for distance, fork in enumerate(history.forks, 1))
    if count < min_count:
        return history
    return History(min(history.lowest, history.highest - count), history.highest - count, history.forks[count:])


def extend_back(node: Node, known: History, *, max_blocks: int, timeout: float) -> History:
    """Extend ``known`` downwards by at most ``max_blocks`` blocks."""
    end = max(known.lowest - max_blocks, 1)
    part = _compare(node, known.lowest, end, time.monotonic() + timeout, time.monotonic, proven=True)
    return _merge(part.lowest, known.highest, part, known) if part else known


def _merge(lowest: int, highest: int, *parts: History) -> History:
    forks = {fork for part in parts for fork in part.forks}
    return History(lowest, highest, tuple(sorted(forks, reverse=True)[:_MAX_FORKS]))


def _compare(
    node: Node, newest: int, lowest: int, deadline: float, monotonic: Callable[[], float], *, proven: bool
) -> History | None:
    """Compare the blocks from ``newest`` down to ``lowest``.

    ``proven``: a matching hash has been seen on this node, so a mismatch means a fork, not a different hash format.
    """
    if newest <= lowest:
        return None
    successor, height = node.block(newest), newest
    forks: list[Fork] = []
    mismatches: list[Fork] = []
    while (
        height > lowest
        and len(mismatches) < _MAX_CONSECUTIVE_MISMATCHES
        and (height == newest or monotonic() < deadline)
    ):
        try:
            block = node.block(height - 1)
        except RpcError as exc:
            if exc.kind != "not_found":
                raise
            break  # a pruned store
        height -= 1
        block_hash = header_hash(block["header"]["header"])
        if block_hash == successor["parent"]:
            proven = True
            forks += mismatches
            mismatches = []
        elif has_unknown_fields(block["header"]["header"]):
            height += 1
            break
        else:
            mismatches.append(Fork(height, block_hash, str(successor["parent"])))
        successor = block
    if proven and len(mismatches) < _MAX_CONSECUTIVE_MISMATCHES:
        forks += mismatches
    elif mismatches:
        height = mismatches[0].height + 1
    return History(height, newest, tuple(forks)) if height < newest else None


def _is_current(node: Node, known: History) -> bool:
    """Return whether the newest known fork is still in the store. If not, the store has been replaced."""
    if not known.forks:
        return True
    newest = known.forks[0]
    try:
        block, successor = node.block(newest.height), node.block(newest.height + 1)
    except RpcError as exc:
        if exc.kind != "not_found":
            raise
        return False
    return (header_hash(block["header"]["header"]), successor["parent"]) == newest[1:]


class HistoryRecord:
    """Checks a member's block store incrementally, and saves its progress in ``directory``, if given."""

    def __init__(self, node: NodeClient, directory: TrustedPath | None = None) -> None:
        self._node, self._path = node, join(directory, _NAME) if directory else None
        self.history = read_history(self._path) if self._path else None
        self._written = self.history
        self._oldest = 0
        """The lowest block that can be compared, once it is known."""

    def update(self) -> str:
        """Compare the new blocks and some old ones. Return a problem for the log, or an empty string.

        Raises FileError if the progress cannot be saved.
        """
        try:
            unread = self._compare()
        except HaError:
            return ""  # the node is down, which the member's status already shows
        self._write()
        return f"Orphaned blocks are not detected: {unread}" if unread else ""

    def _write(self) -> None:
        if not self._path or self.history is None or not _is_worth_writing(self.history, self._written):
            return
        write_atomic(self._path, json.dumps(self.history.as_dict()).encode(), mode=0o600)
        self._written = self.history

    def _compare(self) -> str | None:
        height = max(self._node.state()["height"], 1)
        new_blocks = max(height - self.history.highest, 0) if self.history else 0
        old_blocks = _MAX_OLD_BLOCKS if new_blocks < _FAST_CHAIN_BLOCKS else _FAST_CHAIN_BLOCKS
        self.history = extend(self._node, height, self.history, max_blocks=_MAX_NEW_BLOCKS, timeout=_NEW_TIMEOUT_S)
        if self.history and self.history.lowest != self._oldest:
            before = self.history.lowest
            self.history = extend_back(self._node, self.history, max_blocks=old_blocks, timeout=_OLD_TIMEOUT_S)
            if self.history.lowest == before:
                self._oldest = before
        return describe_unread(self.history, height)


def _is_worth_writing(history: History, written: History | None) -> bool:
    """Return whether to save the record. Writing it for every block would load the disk of the Raft log."""
    if written is None or history.forks != written.forks:
        return True
    change = max(history.highest - written.highest, abs(history.lowest - written.lowest))
    return change >= WRITE_INTERVAL_BLOCKS


def history_path(unit: str, state_directories: TrustedPath = STATE_DIRECTORIES) -> TrustedPath:
    """Return the path of the record that the watch service of ``unit`` keeps."""
    return join(state_directories, state_directory(unit), _NAME)


def read_history(path: TrustedPath) -> History | None:
    """Return the recorded history, or None if there is no valid record."""
    try:
        record = parse_json(read_bytes(path, max_bytes=_MAX_RECORD_BYTES, follow_link=False) or b"{}")
        forks = tuple(
            Fork(int(fork["height"]), str(fork["block_hash"]), str(fork["parent_hash"])) for fork in record["forks"]
        )
        return History(int(record["lowest"]), int(record["highest"]), forks)
    except (FileError, ValueError, KeyError, TypeError):
        return None
