# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read which block each of a member's Raft snapshots has, without loading it.

A member that was sent a snapshot has no log entries for its blocks. Read the log first and the snapshots second: Raft
completes a snapshot before it removes entries, so no block can escape both reads.
"""

from __future__ import annotations

import os
import re
import typing as t

from .._system.files import FileError, open_regular, read_bytes
from .._system.trusted_path import TrustedPath, join, parent
from . import raft_store
from .raft_store import RaftStoreError

_NAME = re.compile(r"([0-9]{1,20})-([0-9]{1,20})-([0-9]{1,20})")
"""Term, index and time. An unfinished snapshot ends in ``.tmp``, and Raft ignores it."""
_HEAD_BYTES = 32
_MAX_META_BYTES = 1 << 16
_ATTEMPTS = 3


class Snapshot(t.NamedTuple):
    """A snapshot that ends with the log entry of this term and index. Its block is committed."""

    term: int = 0
    log_index: int = 0
    height: int = 0


class Proof(t.NamedTuple):
    """The highest block in the readable Raft files. With an ``error``, another file may have a higher one."""

    height: int
    error: str | None = None


def read_newest(log: TrustedPath) -> tuple[Snapshot, str | None]:
    """Return the newest readable snapshot next to a log, and an error if a newer one is unreadable.

    Older ones do not matter, because ev-node's state machine never returns to a lower block.
    """
    directory, found, error = parent(log), Snapshot(), None
    try:
        for _attempt in range(_ATTEMPTS):
            names = raft_store.snapshots(directory)
            found, error = _read_first_readable(directory, _sort_newest_first(names))
            error = error or _find_unknown_name(directory, names)
            # Raft deletes a snapshot when it has a newer one.
            if not error or names == raft_store.snapshots(directory):
                break
    except RaftStoreError as exc:
        error = exc.message
    return found, error


def highest_block(log: TrustedPath) -> Proof:
    """Return the highest block in a log and its snapshots, committed or not.

    That is not the newest block if a leader has signed a height again.
    """
    try:
        raft_store.require_log(log)
        entries, log_error = raft_store.scan(log)
    except RaftStoreError as exc:
        entries, log_error = [], exc.message
    snapshot, error = read_newest(log)
    return Proof(max([snapshot.height, *(entry.height for entry in entries)]), log_error or error)


def newest_block(log: TrustedPath) -> int:
    """Return the newest block of a log, or that of a snapshot if it is higher. Both must be readable."""
    raft_store.require_log(log)
    height = raft_store.newest_block(log)
    snapshot, error = read_newest(log)
    if error:
        raise RaftStoreError(error)
    return max(height, snapshot.height)


def last_index(log: TrustedPath) -> int:
    """Return the index with which the member would vote; 0 without a log. An unreadable snapshot does not count."""
    index = raft_store.last_index(log)
    return index and max(index, read_newest(log)[0].log_index)


def _find_unknown_name(directory: TrustedPath, names: t.Sequence[str]) -> str | None:
    """Raft uses every finished directory with a ``meta.json``, whatever its name."""
    for name in names:
        path = join(directory, "snapshots", name)
        if not _NAME.fullmatch(name) and not name.endswith(".tmp") and os.path.exists(join(path, "meta.json")):
            return f"{path} is not a readable Raft snapshot: its name has an unknown format"
    return None


def _sort_newest_first(names: t.Sequence[str]) -> list[str]:
    known = filter(_NAME.fullmatch, names)
    return sorted(known, key=lambda name: [int(number) for number in name.split("-")], reverse=True)


def _read_first_readable(directory: TrustedPath, names: t.Sequence[str]) -> tuple[Snapshot, str | None]:
    error = None
    for name in names:
        term, index, _time = map(int, name.split("-"))
        path = join(directory, "snapshots", name)
        try:
            return Snapshot(term, index, _read_height(path)), error
        except (OSError, FileError, ValueError) as exc:
            error = error or f"{path} is not a readable Raft snapshot: {exc}"
    return Snapshot(), error


def _read_height(path: TrustedPath) -> int:
    with open_regular(join(path, "state.bin")) as state:
        head = state.read(_HEAD_BYTES)
    # The state before the first block is an empty message.
    if not head and re.search(rb'"Size":0\b', read_bytes(join(path, "meta.json"), max_bytes=_MAX_META_BYTES) or b""):
        return 0
    height = raft_store.parse_block_height(head)
    if height is None:
        raise ValueError("it does not begin with an ev-node block")
    return height
