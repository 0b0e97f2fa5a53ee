# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The run journal of a member: one JSON object per line, flushed to disk on every append."""

from __future__ import annotations

import contextlib
import datetime
import errno
import fcntl
import json
import os
import typing as t
from collections.abc import Mapping

from .files import FileError, closing_fd, fsync_dir, make_dirs, open_regular, rename
from .trusted_path import TrustedPath, parent, with_suffix

_RESERVED = frozenset({"at", "run", "event"})
_RECENT_BYTES = 1 << 16
_MAX_BYTES = 4 << 20  # about 20,000 entries
_PREVIOUS = ".1"


def append(path: TrustedPath, run: str, event: str, facts: Mapping[str, t.Any] | None = None) -> dict[str, t.Any]:
    """Append one entry, fsync it and return it. ``facts`` must be JSON-serializable and contain no secrets."""
    entry = build_entry(path, run, event, facts)
    directory = parent(path)
    make_dirs(directory, mode=0o700)
    try:
        _rotate(path)
        is_new = not os.path.exists(path)
        with closing_fd(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_NOFOLLOW, 0o600)) as fd:
            # Start a new line if a power loss truncated the previous one.
            start = b"" if is_new or _ends_with_newline(path) else b"\n"
            line = start + json.dumps(entry).encode() + b"\n"
            # A single write(2) with O_APPEND, so that concurrent writers never interleave.
            if os.write(fd, line) != len(line):
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            os.fsync(fd)
        if is_new:
            fsync_dir(directory)
    except OSError as exc:
        raise FileError(f"{path} cannot be written: {exc.strerror}") from exc
    return entry


def build_entry(path: str, run: str, event: str, facts: Mapping[str, t.Any] | None = None) -> dict[str, t.Any]:
    """Return the entry that ``append`` with the same arguments would write now."""
    clash = _RESERVED.intersection(facts or {})
    if clash:
        raise FileError(f"{path}: a journal fact may not be called {', '.join(sorted(clash))}")
    now = datetime.datetime.now(datetime.timezone.utc)
    entry = {"at": now.isoformat(timespec="microseconds").replace("+00:00", "Z"), "run": run, "event": event}
    entry.update(facts or {})
    return entry


def read_recent(path: TrustedPath) -> list[dict[str, t.Any]]:
    """Return the entries at the end of a journal, oldest first. A missing journal has none."""
    text = _read_end(path, _RECENT_BYTES)
    text = _read_end(with_suffix(path, _PREVIOUS), _RECENT_BYTES - len(text)) + b"\n" + text
    entries = []
    for line in text.split(b"\n"):
        with contextlib.suppress(ValueError):  # a partial line
            entries.append(json.loads(line))
    return [entry for entry in entries if isinstance(entry, dict)]


def _read_end(path: TrustedPath, size: int) -> bytes:
    with contextlib.suppress(FileNotFoundError), open_regular(path) as file:
        file.seek(max(file.seek(0, os.SEEK_END) - size, 0))
        return file.read(size)
    return b""


def _rotate(path: TrustedPath) -> None:
    """Replace the previous journal with a full one. The next entry flushes the directory."""
    with contextlib.suppress(FileNotFoundError, BlockingIOError):
        if os.lstat(path).st_size < _MAX_BYTES:
            return
        with open_regular(path) as file:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            # Another writer may have rotated it first, and begun the next one.
            status = os.fstat(file.fileno())
            if status.st_size >= _MAX_BYTES and os.path.samestat(status, os.lstat(path)):
                rename(path, with_suffix(path, _PREVIOUS))


def _ends_with_newline(path: TrustedPath) -> bool:
    return _read_end(path, 1) in (b"", b"\n")
