# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the databases in a node's store directory, and flush them from outside the node."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from collections.abc import Iterator

from .._system.files import closing_fd

_BLOCK_STORES = ("testapp", "evm-single", "standin")
"""The names that ev-node's own applications and the lab's stand-in give their block store."""
_APPLICATION = "executor"
_TABLES = (".sst", ".ldb")
"""Immutable files, which a database flushes itself before it uses them. There may be thousands."""
_VALUE_LOG, _WRITE_AHEAD_LOG = ".vlog", ".mem"
_MAX_DEPTH = 3
_DIRECTORY_TICK_NS = 2_000_000_000  # some file systems record only whole seconds

_Marker = tuple[int, int]


def list_databases(store: str) -> list[str]:
    """Return the names of the subdirectories of a store directory, with the application's first."""
    with os.scandir(store) as entries:
        names = [entry.name for entry in entries if entry.is_dir() and entry.name != "lost+found"]
    return sorted(names, key=lambda name: (name != _APPLICATION, name in _BLOCK_STORES, name))


def is_order_known(names: t.Sequence[str]) -> bool:
    """Return whether the names show which database is the block store, so that it is flushed last."""
    return any(name in _BLOCK_STORES for name in names) or len(set(names) - {_APPLICATION}) <= 1


class Flusher:
    """Flushes what has changed in a store directory, in an order in which a power loss leaves it usable.

    The application comes first, because one that does not replay blocks cannot catch up with a block store that is
    ahead of it. In a Badger database the value logs come first, because the write-ahead log refers to them.
    """

    def __init__(self, store: str) -> None:
        self._store = store
        self._flushed: dict[str, tuple[int, int, int]] = {}
        self._groups: list[list[str]] = []
        self._listed: dict[str, _Marker | None] = {store: None}
        """The directories in which the files of ``_groups`` were found."""

    def flush(self) -> None:
        """Raise OSError if the directory is missing, or a file cannot be flushed."""
        flushed = {}
        # Listed before the first flush. The longer the flushes are apart, the likelier a block comes between them.
        for paths in self._list_groups():
            active_logs = [path for path in paths if path.endswith(_VALUE_LOG)][-1:]
            for path in paths:
                with contextlib.suppress(FileNotFoundError):  # a running database deletes files
                    status = os.stat(path)
                    state = status.st_ino, status.st_size, status.st_mtime_ns
                    # Badger maps these into memory, and not every file system updates their time on such a write.
                    is_mapped = path in active_logs or path.endswith(_WRITE_AHEAD_LOG)
                    if is_mapped or self._flushed.get(path) != state:
                        _flush_file(path)
                    if not is_mapped:
                        flushed[path] = state
        self._flushed = flushed

    def _list_groups(self) -> list[list[str]]:
        """Return the files of each database in flush order. Listing thousands of tables takes too long per block."""
        if not all(marker and marker == _read_marker(directory) for directory, marker in self._listed.items()):
            listed: dict[str, _Marker | None] = {}
            groups = [list(_list_files(self._store, 0, listed))]
            for name in list_databases(self._store):
                groups.append(list(_list_files(os.path.join(self._store, name), _MAX_DEPTH, listed)))
            self._groups, self._listed = [sorted(files, key=_flush_order) for files in groups], listed
        return self._groups


def _read_marker(directory: str) -> _Marker | None:
    """Return a directory's inode and mtime. None if it has just changed: the next change could get the same time."""
    try:
        status = os.stat(directory)
    except OSError:
        return None
    is_recent = abs(time.time_ns() - status.st_mtime_ns) < _DIRECTORY_TICK_NS
    return None if is_recent else (status.st_ino, status.st_mtime_ns)


def _flush_order(path: str) -> tuple[bool, str]:
    return path.endswith(_WRITE_AHEAD_LOG), path


def _list_files(directory: str, depth: int, listed: dict[str, _Marker | None]) -> Iterator[str]:
    listed[directory] = _read_marker(directory)
    with contextlib.suppress(FileNotFoundError), os.scandir(directory) as entries:
        for entry in entries:
            if entry.is_file(follow_symlinks=False) and not entry.name.endswith(_TABLES):
                yield entry.path
            elif depth and entry.is_dir(follow_symlinks=False):
                yield from _list_files(entry.path, depth - 1, listed)


def _flush_file(path: str) -> None:
    with closing_fd(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC)) as fd:
        os.fdatasync(fd)
