# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a member's Raft log and its last vote. Raft may know further blocks from ``raft_snapshots``.

The log is a bbolt file and may be large, so only the pages that lead to the newest entries are read. The node may be
running: nothing is locked, and a read that overlaps with a write is repeated.
"""

from __future__ import annotations

import contextlib
import functools
import os
import re
import struct
import typing as t
from collections.abc import Container, Iterator

from .._system.errors import HaError
from .._system.files import FileError, closing_fd, open_regular
from .._system.trusted_path import TrustedPath, join, parent
from .varint import read_varint

LOG = "raft-log.db"
STABLE = "raft-stable.db"
LOG_ID = "evnode-log-id"
"""Not Raft's own: the start check tells a member's new log from its earlier one by this file."""
FILE_NAMES = frozenset({LOG, STABLE, "snapshots", LOG_ID})
_MAGIC = 0xED0CDAED
_PAGE = struct.Struct("<QHHI")
_META = struct.Struct("<IIIIQQQQQ")
_LEAF = struct.Struct("<IIII")
_BRANCH = struct.Struct("<IIQ")
_BUCKET = struct.Struct("<QQ")
_MAX_META_END = (1 << 16) + _PAGE.size + _META.size
_IS_BRANCH, _IS_LEAF = 0x01, 0x02
_MAX_DEPTH = 32
# A page holds at least two whole entries, and an entry holds one block.
_MAX_PAGE_BYTES = 256 << 20
# hashicorp/raft encodes an entry as a msgpack map with sorted keys. Type 0 is a command, and ev-node's commands are
# blocks: protobuf with the height as the first field, or JSON in old versions.
_COMMAND = b"\xa4Type\x00"
_TIME = re.compile(  # the height is followed by two DA heights and the hash
    rb"\x08[\x80-\xff]{0,9}[\x00-\x7f](?:\x10[\x80-\xff]{0,9}[\x00-\x7f])?(?:\x18[\x80-\xff]{0,9}[\x00-\x7f])?"
    rb"\x22\x20.{32}\x28([\x80-\xff]{0,9}[\x00-\x7f])",
    re.DOTALL,
)
_TERM = re.compile(rb"\xa4Term(?:([\x00-\x7f])|\xcc(.)|\xcd(..)|\xce(.{4})|\xcf(.{8}))\xa4Type.\Z", re.DOTALL)
_MAX_TERM_BYTES = 32
_ATTEMPTS = 5
_BLOCK = re.compile(rb"\x08(?P<varint>[\x80-\xff]{0,9}[\x00-\x7f])|\{\"height\":(?P<json>\d{1,20})")
_DATA = re.compile(rb"\xa4Data(?:[\xa0-\xbf]|[\xc4\xd9].|[\xc5\xda]..|[\xc6\xdb]....)", re.DOTALL)
RECENT_ENTRIES = 64
"""More entries than a new leader truncates: each term has one uncommitted entry at a time."""


class RaftStoreError(HaError):
    """A Raft directory's files cannot be read."""


class LogBusyError(RaftStoreError):
    """The node has written to the log during every attempt to read it. The log itself may be fine."""


class Entry(t.NamedTuple):
    """A log entry. In one cluster, its index and term identify it and all entries before it."""

    log_index: int
    term: int
    height: int
    """0 if it is not a block."""


class LogTail(t.NamedTuple):
    """The tail of a Raft log: the entries of its newest term, and its newest block."""

    term: int = 0
    first_index: int = 0
    """Index of the newest term's first entry, which the leader wrote when it was elected."""
    last_index: int = 0
    has_block: bool = False
    """Whether the newest term has a block. If so, ``first_index`` is unknown."""
    height: int = 0
    """Height of the newest block; 0 if the log has none."""

    def after(self, entry: Entry) -> LogTail:
        """Return the tail after this entry has been appended."""
        if entry.height:
            return LogTail(entry.term, 0, entry.log_index, True, entry.height)
        if entry.term != self.term:
            return LogTail(entry.term, entry.log_index, entry.log_index, False, self.height)
        return self._replace(last_index=entry.log_index)


class Scan(t.NamedTuple):
    """Log entries, oldest first. ``error``: why those before them could not be read."""

    entries: list[Entry]
    error: str | None = None


def last_index(path: TrustedPath) -> int:
    """Return the highest index in a ``raft-log.db``; 0 if it is missing or empty."""
    return next((int.from_bytes(key, "big") for key, _entry in _read_newest_first(path)), 0)


def newest_block(path: TrustedPath) -> int:
    """Return the height of the newest block in a ``raft-log.db``, committed or not; 0 if there is none."""
    return next((height for height, _time in blocks(path)), 0)


def blocks(path: TrustedPath) -> Iterator[tuple[int, int]]:
    """Yield the height and the Unix time in nanoseconds of each block in a ``raft-log.db``, newest first."""
    for _key, entry in _read_newest_first(path):
        if entry.endswith(_COMMAND):
            yield _parse_height(path, entry), _parse_time_ns(entry)


def read_tail(path: TrustedPath) -> LogTail:
    """Return the tail of a ``raft-log.db``, even while the node is writing to it.

    Raises LogBusyError if the node writes faster than the log can be read.
    """
    entries, error = scan(path, until_block=True)
    if error:
        raise RaftStoreError(error)
    return functools.reduce(LogTail.after, entries, LogTail())


def scan(path: TrustedPath, known: Container[Entry] = (), *, until_block: bool = False) -> Scan:
    """Read a log backwards, up to and including a ``known`` entry, or the newest block.

    Beyond the ``RECENT_ENTRIES``, a term's entries before its last block are left out, because within a term the
    heights only rise. Raises LogBusyError like ``read_tail``.
    """
    failures = set()
    for _attempt in range(_ATTEMPTS):
        entries: list[Entry] = []
        before = entry = None
        try:
            if os.path.exists(join(parent(path), STABLE)):  # Raft creates the log first
                require_log(path)
            before = last_transaction(path)
            for entry in _parse_newest_first(path, before):
                is_last = entry in known or (until_block and entry.height)
                is_covered = len(entries) >= RECENT_ENTRIES and entries[-1].height and entries[-1].term == entry.term
                if is_last or not is_covered:
                    entries.append(entry)
                if is_last:
                    break
        except RaftStoreError as exc:
            # A page that was overwritten during the read looks corrupt, but not twice at the same entry.
            if before is None or (entry and entry in failures) or last_transaction(path) == before:
                return Scan(entries[::-1], exc.message)
            failures.add(entry)
        else:
            return Scan(entries[::-1])
    raise LogBusyError(f"{path} changed during each of {_ATTEMPTS} reads")


def require_log(path: TrustedPath) -> None:
    """Raise RaftStoreError if a log that has to exist was lost, or has another name now."""
    with _open_log(path) as log:
        if not log:
            raise RaftStoreError(f"{path} is missing or empty")


def _parse_newest_first(path: TrustedPath, transaction: int) -> Iterator[Entry]:
    """An append replaces only the pages that lead to the newest entry, so a long scan may overlap with later ones.

    A page that was freed by a compaction and reused meanwhile breaks the order of the indexes.
    """
    previous_key = None
    for key, entry in _read_newest_first(path):
        if previous_key is None and last_transaction(path) != transaction:
            raise RaftStoreError(f"{path} changed during the read")
        if previous_key is not None and key >= previous_key:
            raise RaftStoreError(f"{path} has entries that are out of order")
        previous_key = key
        height = _parse_height(path, entry) if entry.endswith(_COMMAND) else 0
        yield Entry(int.from_bytes(key, "big"), _parse_term(path, entry), height)
    if previous_key is None and last_transaction(path) != transaction:
        raise RaftStoreError(f"{path} changed during the read")


def read_vote(path: TrustedPath) -> tuple[int, str]:
    """Return the term of the last vote in a ``raft-stable.db``, and the candidate's address; 0 if it has no vote."""
    with _open_log(path) as stable:
        values = dict(_read_entries(stable.fileno(), b"conf")) if stable else {}
    if b"CurrentTerm" not in values:
        raise RaftStoreError(f"{path} is missing or has no Raft term")
    candidate = values.get(b"LastVoteCand", b"").decode(errors="replace")
    return int.from_bytes(values.get(b"LastVoteTerm", b""), "big"), candidate


def last_transaction(path: TrustedPath) -> int:
    """Return the ID of the last transaction in a ``raft-log.db``; 0 if the file is missing.

    The pages of a transaction do not change until the next one has committed. So a read is consistent if this ID is the
    same before and after it.
    """
    with _open_log(path) as log:
        return _read_meta(os.pread(log.fileno(), _MAX_META_END, 0))[2] if log else 0


def read_change_marker(path: TrustedPath) -> tuple[int, bytes] | None:
    """Return a log's inode and the start of both meta pages, which every transaction changes; None after an error.

    This is for frequent polling with the node's own privileges, and validates nothing.
    """
    flags = os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY
    with contextlib.suppress(OSError, struct.error), closing_fd(os.open(path, flags)) as fd:
        first = os.pread(fd, _PAGE.size + _META.size, 0)
        magic, _version, size = _META.unpack_from(first, _PAGE.size)[:3]
        if magic == _MAGIC:
            return os.fstat(fd).st_ino, first + os.pread(fd, len(first), size)
    return None


def _parse_term(path: str, entry: bytes) -> int:
    match = _TERM.search(entry[-_MAX_TERM_BYTES:])
    if not match:
        raise RaftStoreError(f"{path} has an entry without a term")
    return int.from_bytes(next(group for group in match.groups() if group is not None), "big")


def _parse_height(path: str, entry: bytes) -> int:
    data = _DATA.search(entry)
    height = parse_block_height(entry, data.end()) if data else None
    if height is None:
        raise RaftStoreError(f"{path} has an entry that is not an ev-node block")
    return height


def parse_block_height(data: bytes, start: int = 0) -> int | None:
    """Return the height of the block that begins at ``start``; None if no block does."""
    match = _BLOCK.match(data, start)
    if not match:
        return None
    return int(match["json"]) if match["json"] else read_varint(match["varint"])[0]


def _parse_time_ns(entry: bytes) -> int:
    """Return the time of a block, 0 for one in an old version's JSON."""
    match = _TIME.search(entry)
    return read_varint(match[1])[0] if match else 0


def snapshots(raft_dir: str) -> list[str]:
    """Return the names of the snapshots in a Raft directory, unfinished ones too."""
    try:
        return sorted(os.listdir(os.path.join(raft_dir, "snapshots")))
    except FileNotFoundError:
        return []
    except OSError as exc:
        raise RaftStoreError(f"{raft_dir}/snapshots cannot be read: {exc.strerror}") from exc


def holds_blocks(raft_dir: TrustedPath) -> bool:
    """Return whether the directory has more than a sealed membership: entries after the first, or a snapshot."""
    return last_index(join(raft_dir, LOG)) > 1 or bool(snapshots(raft_dir))


def _read_newest_first(path: TrustedPath) -> Iterator[tuple[bytes, bytes]]:
    """Yield the key and value of each log entry, newest first."""
    # Python closes a generator that is not read to its end, and the file with it.
    # pylint: disable-next=contextmanager-generator-missing-cleanup
    with _open_log(path) as log:
        if log:
            yield from _read_entries(log.fileno(), b"logs")


@contextlib.contextmanager
def _open_log(path: TrustedPath) -> Iterator[t.BinaryIO | None]:
    """Open a log, or yield None if it is missing or empty. Raise RaftStoreError if it is not a valid log."""
    try:
        with open_regular(path) as log:
            yield log if os.fstat(log.fileno()).st_size else None
    except FileNotFoundError:
        yield None
    except (struct.error, IndexError, ValueError, OverflowError, OSError, FileError) as exc:
        raise RaftStoreError(f"{path} is not a readable Raft log: {exc}") from exc


def _read_entries(fd: int, bucket_name: bytes) -> Iterator[tuple[bytes, bytes]]:
    size, root, _transaction = _read_meta(os.pread(fd, _MAX_META_END, 0))
    visited: set[int] = set()
    bucket = next((value for key, value in _walk_leaves(fd, size, root, 0, visited) if key == bucket_name), None)
    if bucket is None:
        if any(_walk_leaves(fd, size, root, 0, set())):  # a new file gets all its buckets in one transaction
            raise ValueError(f"it has no bucket {bucket_name.decode()!r}")
        return
    (page, _sequence) = _BUCKET.unpack_from(bucket)
    # A small bucket is stored inline in its parent's value, as a page that follows the header.
    yield from _walk_leaves(fd, size, page, 0, visited) if page else _read_leaf_items(bucket[_BUCKET.size :])


def _read_meta(data: bytes) -> tuple[int, int, int]:
    """Return the page size, root page and transaction ID from the newer of the two meta pages."""
    best = (-1, 0, 0)
    sizes = [1 << power for power in range(9, 17)]
    for offset in (0, *sizes):
        if len(data) < offset + _PAGE.size + _META.size:
            continue
        magic, version, size, _flags, root, _sequence, _free, _high, txid = _META.unpack_from(data, offset + _PAGE.size)
        if magic == _MAGIC and version == 2 and offset in (0, size) and size in sizes:
            best = max(best, (txid, size, root))
    if best[0] < 0:
        raise ValueError("no valid meta page")
    return best[1], best[2], best[0]


def _walk_leaves(fd: int, size: int, number: int, depth: int, visited: set[int]) -> Iterator[tuple[bytes, bytes]]:
    """Yield the key and value of each item below a page, highest key first."""
    if depth > _MAX_DEPTH or number in visited:
        raise ValueError("the page tree is too deep or has a cycle")
    visited.add(number)
    _id, flags, count, overflow = _PAGE.unpack(os.pread(fd, _PAGE.size, number * size))
    if (overflow + 1) * size > _MAX_PAGE_BYTES:
        raise ValueError(f"a page is too large: {overflow + 1} times {size} bytes")
    if not flags & _IS_BRANCH:
        yield from _read_leaf_items(os.pread(fd, min((overflow + 1) * size, os.fstat(fd).st_size), number * size))
        return
    # Skip the keys, so that only one large page is in memory at a time.
    page = os.pread(fd, _PAGE.size + count * _BRANCH.size, number * size)
    for index in reversed(range(count)):
        _pos, _ksize, child = _BRANCH.unpack_from(page, _PAGE.size + index * _BRANCH.size)
        yield from _walk_leaves(fd, size, child, depth + 1, visited)


def _read_leaf_items(page: bytes) -> Iterator[tuple[bytes, bytes]]:
    _id, flags, count, _overflow = _PAGE.unpack_from(page)
    if not flags & _IS_LEAF:
        raise ValueError(f"a page with flags {flags:#x} where a leaf should be")
    total = 0
    for index in reversed(range(count)):
        start = _PAGE.size + index * _LEAF.size
        _kind, pos, ksize, vsize = _LEAF.unpack_from(page, start)
        total += ksize + vsize
        if total > len(page):
            raise ValueError("the items of a page overlap or exceed it")
        key = page[start + pos : start + pos + ksize]
        yield key, page[start + pos + ksize : start + pos + ksize + vsize]
