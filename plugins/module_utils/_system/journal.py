# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The run journal of a member: one JSON object per line, flushed to disk on every append."""

from __future__ import annotations

import contextlib
import datetime
import errno
import json
import os
import typing as t
from collections.abc import Mapping

from .files import FileError, fsync_dir, make_dirs, open_regular
from .trusted_path import TrustedPath, parent

_RESERVED = frozenset({"at", "run", "event"})
_RECENT_BYTES = 1 << 16


def append(path: TrustedPath, run: str, event: str, facts: Mapping[str, t.Any] | None = None) -> dict[str, t.Any]:
    """Append one entry, fsync it and return it. ``facts`` must be JSON-serializable and contain no secrets."""
    entry = build_entry(path, run, event, facts)
    directory = parent(path)
    make_dirs(directory, mode=0o700)
    is_new = not os.path.exists(path)
    try:
        fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_NOFOLLOW, 0o600)
        try:
            # Start a new line if a power loss truncated the previous one.
            start = b"" if is_new or _ends_with_newline(path) else b"\n"
            line = start + json.dumps(entry).encode() + b"\n"
            # A single write(2) with O_APPEND, so that concurrent writers never interleave.
            if os.write(fd, line) != len(line):
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            os.fsync(fd)
        finally:
            os.close(fd)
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
    entries = []
    with contextlib.suppress(FileNotFoundError), open_regular(path) as file:
        file.seek(max(file.seek(0, os.SEEK_END) - _RECENT_BYTES, 0))
        for line in file:
            with contextlib.suppress(ValueError):  # a partial line
                entries.append(json.loads(line))
    return [entry for entry in entries if isinstance(entry, dict)]


def _ends_with_newline(path: str) -> bool:
    with open(path, "rb") as handle:
        if handle.seek(0, os.SEEK_END) == 0:
            return True
        handle.seek(-1, os.SEEK_END)
        return handle.read(1) == b"\n"
