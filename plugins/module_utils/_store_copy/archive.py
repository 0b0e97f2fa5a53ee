# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Select the files of a store that belong to the chain, and extract an archive of them from another host.

The archive is untrusted, because the other host's service account controls its content. So it is extracted as the
store's account, chrooted into the store: no name or link can escape it.
"""

from __future__ import annotations

import contextlib
import fnmatch
import os
import resource
import select
import tarfile
import typing as t
from collections.abc import Mapping, Sequence

from .._system import as_account
from .._system.errors import HaError
from .._system.service_account import service_account
from .._system.wait import SYSTEM_CLOCK, Clock

CHECKPOINT_DIR = ".evnode-checkpoint"
"""The checkpoint's directory inside the store: on the same disk, and writable by the account."""

NEVER_COPIED = (
    *("LOCK", "lock", "mdbx.lck", "*.ipc", "lost+found", CHECKPOINT_DIR),
    *("node_key.json", "evnode.yaml", "signer.json", "jwt.hex", "jwtsecret", "discovery-secret", "known-peers.json"),
)
"""Locks, secrets and other host-specific files, at any depth. They are never sent, written or removed.

``lost+found`` exists if a store has its own file system, and only root can read it.
"""

FILE_LIST = ".evnode-names"
"""The first file in an incremental archive: the size and name of every file in the store, NUL-terminated."""

# The capacity of a pipe.
_BUFFER_BYTES = 1 << 16
# Limits on the memory that a source can make this host use. 32 MiB holds the names of half a million files.
_MAX_FILE_LIST_BYTES, _MAX_MEMORY_BYTES = 32 << 20, 1 << 30
_IDLE_TIMEOUT_S = 600


class StoreError(HaError):
    """A store could not be served or copied."""


class Directory(t.NamedTuple):
    """A unit's data directory and account. ``excluded`` has patterns for additional host-specific files.

    A pattern matches a name at any depth, unless it starts with ``./`` and so names a single file.
    """

    unit: str
    path: str
    user: str
    group: str
    excluded: Sequence[str] = ()

    @property
    def account(self) -> as_account.Account:
        return service_account(self._asdict())

    @property
    def kept(self) -> tuple[str, ...]:
        """The patterns of all files that are neither sent nor removed."""
        return (*NEVER_COPIED, *self.excluded)


class Stream:
    """Reads an archive with a timeout and a ``bandwidth`` limit (0: unlimited), and counts the bytes."""

    def __init__(self, descriptor: int, limit: float, bandwidth: float = 0, clock: Clock = SYSTEM_CLOCK) -> None:
        self.bytes = 0
        self._descriptor, self._limit, self._bandwidth = descriptor, limit, bandwidth
        self._clock, self._started = clock, clock.monotonic()

    def read(self, size: int) -> bytes:
        seconds = min(self._limit - self._elapsed(), _IDLE_TIMEOUT_S)
        if seconds <= 0 or not select.select([self._descriptor], [], [], seconds)[0]:
            raise StoreError(
                f"The copy timed out after {self._elapsed():.0f} s and {self.bytes} bytes (limits: {self._limit:g} s "
                f"in total, {_IDLE_TIMEOUT_S} s without data). Check the disk of the source host, or raise "
                "evnode_copy_timeout."
            )
        data = os.read(self._descriptor, size)
        self.bytes += len(data)
        if self._bandwidth:
            self._clock.sleep(max(0.0, self.bytes / self._bandwidth - self._elapsed()))
        return data

    def _elapsed(self) -> float:
        return self._clock.monotonic() - self._started


def receive(stream: Stream, kept: Sequence[str], *, changed: bool) -> int | None:
    """Call ``update`` with a memory limit. Return None if the archive is incomplete."""
    resource.setrlimit(resource.RLIMIT_DATA, (_MAX_MEMORY_BYTES, _MAX_MEMORY_BYTES))
    try:
        return update(stream, kept, changed=changed)
    except tarfile.TarError:
        return None


def update(stream: Stream, kept: Sequence[str], *, changed: bool) -> int:
    """Synchronize the current directory with the archive, except for ``kept``. Return the number of bytes read."""
    with tarfile.open(fileobj=t.cast("t.IO[bytes]", stream), mode="r|", bufsize=_BUFFER_BYTES) as files:
        files.copybufsize = _BUFFER_BYTES  # type: ignore[attr-defined]
        # tar pads a sparse file that shrinks while it is read with one block too many, which looks like the end.
        files.ignore_zeros = not changed
        sizes = _read_sizes(files) if changed else {}
        _remove_stale_files("", sizes, kept)
        while (member := files.next()) is not None:
            files.members.clear()  # type: ignore[attr-defined]  # they would all stay in memory
            name = os.path.normpath(f"/{member.name}").lstrip("/")
            if _is_excluded_path(name, kept):  # an archive may have it, or the source keeps that secret elsewhere
                continue
            if not (member.isreg() or member.isdir()) or is_kept(name, kept):
                raise StoreError(
                    f"The source host sent {name!r}, which is not a regular file or directory of the chain data. The "
                    "copy was aborted. Check the data directory on the source host."
                )
            if member.isdir():
                os.makedirs(name or ".", exist_ok=True)
                continue
            if changed and name not in sizes:  # deleted on the source after it was archived
                continue
            with contextlib.suppress(FileNotFoundError):
                os.unlink(name)
            files.makefile(member, name)
            os.chmod(name, member.mode & 0o755 | 0o600)  # a backup's storage may have made it read-only
        while stream.read(_BUFFER_BYTES):
            """The rest is padding."""
    for name, size in sizes.items():
        received = os.path.getsize(name) if os.path.exists(name) else "no such file"
        if received != size and not is_kept(name, kept):
            raise StoreError(
                f"The copy of {name} should have {size} bytes (found: {received}). Run the playbook again."
            )
    return stream.bytes


def _read_sizes(files: tarfile.TarFile) -> dict[str, int]:
    """Return the size of each file in the source's store, from the first file of an incremental archive."""
    member = files.next()
    if member is None or member.name != FILE_LIST:
        raise tarfile.ReadError("the file list is missing")
    if member.size > _MAX_FILE_LIST_BYTES:
        raise StoreError(
            f"The file list from the source host has {member.size} bytes, more than the limit of "
            f"{_MAX_FILE_LIST_BYTES}. The copy was aborted. Check the data directory on the source host, or set "
            "evnode_seed: follow."
        )
    content = t.cast("t.IO[bytes]", files.extractfile(member)).read()
    entries = (entry.split(" ", 1) for entry in os.fsdecode(content).split("\0") if entry)
    return {name: int(size) for size, name in entries}


def _remove_stale_files(directory: str, sizes: Mapping[str, int], kept: Sequence[str]) -> None:
    """Remove the files that are not in ``sizes``. If it is empty, remove the directories too."""
    for entry in list(os.scandir(directory or ".")):
        name = os.path.join(directory, entry.name)
        if is_kept(name, kept):
            continue
        if entry.is_dir(follow_symlinks=False):
            _remove_stale_files(name, sizes, kept)
            if not sizes:
                with contextlib.suppress(OSError):  # the directory is not empty
                    os.rmdir(name)
        elif name not in sizes or not entry.is_file(follow_symlinks=False):
            os.unlink(name)


def is_kept(path: str, kept: Sequence[str]) -> bool:
    """Return whether a file, or a directory above it, is host-specific."""
    has_name = any(fnmatch.fnmatchcase(name, pattern) for name in path.split("/") for pattern in kept)
    return has_name or _is_excluded_path(path, kept)


def _is_excluded_path(path: str, kept: Sequence[str]) -> bool:
    return any(fnmatch.fnmatchcase(f"./{path}", pattern) for pattern in kept if pattern.startswith("./"))
