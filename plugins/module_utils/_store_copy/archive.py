# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which files of a store belong to the chain, and how an archive of them from another host gets into a store.

The archive is not trusted: the service account of the other host decides what is in it. So it is read with the store as
the root directory and with the rights of the store's account: no name and no link leads out of the store.
"""

from __future__ import annotations

import contextlib
import fnmatch
import os
import resource
import select
import tarfile
import typing as t

from .._system import as_account
from .._system.errors import HaError
from .._system.service_account import service_account
from .._system.wait import SYSTEM_CLOCK

if t.TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from .._system.wait import Clock

CHECKPOINT_DIR = ".evnode-checkpoint"
"""Where the checkpoint lies in the store: on the same disk, and writable for the account."""

NEVER_COPIED = (
    *("LOCK", "lock", "mdbx.lck", "*.ipc", "lost+found", CHECKPOINT_DIR),
    *("node_key.json", "evnode.yaml", "signer.json", "jwt.hex", "jwtsecret", "discovery-secret", "known-peers.json"),
)
"""Locks, secrets and what else belongs to one host, at any depth: never sent, written or removed.

``lost+found`` is there where a store is a file system of its own, and only root can read it.
"""

FILE_LIST = ".evnode-names"
"""First file in an archive of what has changed: size and name of every file in the store, each ended by NUL."""

# As much as a pipe holds.
_BUFFER_BYTES = 1 << 16
# Limits on the memory that a source can make this host use. 32 MiB are the names of half a million files.
_MAX_FILE_LIST_BYTES, _MAX_MEMORY_BYTES = 32 << 20, 1 << 30
_IDLE_TIMEOUT_S = 600


class StoreError(HaError):
    """A store could not be served or copied."""


class Directory(t.NamedTuple):
    """The store of a unit, and its account; ``excluded`` are patterns of more names that belong to one host only."""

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
        """All names that are neither sent nor removed."""
        return (*NEVER_COPIED, *self.excluded)


class Stream:
    """Reads an archive within a time limit and no faster than ``bandwidth`` (0: any) allows, and counts the bytes."""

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
    """Call ``update`` with limited memory, and return None if the archive is not complete."""
    resource.setrlimit(resource.RLIMIT_DATA, (_MAX_MEMORY_BYTES, _MAX_MEMORY_BYTES))
    try:
        return update(stream, kept, changed=changed)
    except tarfile.TarError:
        return None


def update(stream: Stream, kept: Sequence[str], *, changed: bool) -> int:
    """Make the current directory equal to the archive, except for what is ``kept``, and return the bytes read."""
    with tarfile.open(fileobj=t.cast("t.IO[bytes]", stream), mode="r|", bufsize=_BUFFER_BYTES) as files:
        files.copybufsize = _BUFFER_BYTES  # type: ignore[attr-defined]
        sizes = _read_sizes(files) if changed else {}
        _remove_stale_files("", sizes, kept)
        while (member := files.next()) is not None:
            files.members.clear()  # type: ignore[attr-defined]  # they would all stay in memory
            name = os.path.normpath(f"/{member.name}").lstrip("/")
            if not (member.isreg() or member.isdir()) or is_kept(name, kept):
                raise StoreError(
                    f"The source host sent {name!r}, which is not a regular file or directory of the chain data. The "
                    "copy was aborted. Check the data directory on the source host."
                )
            if member.isdir():
                os.makedirs(name or ".", exist_ok=True)
                continue
            if changed and name not in sizes:  # removed after it had been sent
                continue
            with contextlib.suppress(FileNotFoundError):
                os.unlink(name)
            files.makefile(member, name)
            os.chmod(name, member.mode & 0o755)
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
    """Return the size of each file that the store has, from the first file of an archive of what has changed."""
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


def _remove_stale_files(folder: str, sizes: Mapping[str, int], kept: Sequence[str]) -> None:
    """Remove the files that are not in ``sizes``; where that is empty, the directories too."""
    for entry in list(os.scandir(folder or ".")):
        name = os.path.join(folder, entry.name)
        if is_kept(entry.name, kept):
            continue
        if entry.is_dir(follow_symlinks=False):
            _remove_stale_files(name, sizes, kept)
            if not sizes:
                with contextlib.suppress(OSError):  # there are files left in it
                    os.rmdir(name)
        elif name not in sizes or not entry.is_file(follow_symlinks=False):
            os.unlink(name)


def is_kept(path: str, kept: Sequence[str]) -> bool:
    """Tell whether a file, or a directory above it, belongs to one host only."""
    return any(fnmatch.fnmatchcase(name, pattern) for name in path.split("/") for pattern in kept)
