# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the processes that have a file below a directory open, by device and inode.

Paths are unreliable: they differ in a container, in a unit with its own root directory, and after a rename. stat(2) on
an open file blocks indefinitely if its file server does not respond. So only files on the directory's own file system
are examined, which are identified by their mount IDs.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Iterable, Iterator

from .files import FileError, closing_fd
from .procfs import PROC, list_pids, read_mounts
from .trusted_path import TrustedPath

_MOUNT_ID = re.compile(rb"^mnt_id:\s*(\d+)", re.MULTILINE)


def find_holders(
    directories: Iterable[str], *, pids: Iterable[int] | None = None, proc: TrustedPath = PROC
) -> list[int]:
    """Return the other processes that have one of the directories, or a file below it, open."""
    mounts = _Mounts(proc)
    contents: dict[str, set[tuple[int, int]]] = {}
    for directory in directories:
        for device, entry in _walk_inodes(directory, mounts):
            contents.setdefault(device, set()).add(entry)
    if not contents:
        return []
    processes = list_pids(proc) if pids is None else pids
    return [
        pid
        for pid in processes
        if pid != os.getpid() and any(_is_in(file, contents) for file in _list_open_files(pid, mounts))
    ]


def _is_in(file: tuple[str, str], contents: dict[str, set[tuple[int, int]]]) -> bool:
    device, path = file
    if not contents.get(device):
        return False
    try:
        status = os.stat(path)
    except OSError:
        return False  # it was closed
    return (status.st_dev, status.st_ino) in contents[device]


def _walk_inodes(path: str, mounts: _Mounts) -> Iterator[tuple[str, tuple[int, int]]]:
    """Yield (device of the mount, (device, inode)) for the directory and everything below it."""
    try:
        top = os.open(os.path.realpath(path), os.O_RDONLY | os.O_DIRECTORY)
    except OSError:
        return
    devices: dict[int, str] = {}
    with closing_fd(top):
        for _path, _directories, names, dir_fd in os.fwalk(".", dir_fd=top):
            status = os.fstat(dir_fd)
            if status.st_dev not in devices:  # the directory itself, or a mount in it
                devices[status.st_dev] = mounts.device(mounts.id_of(f"/proc/self/fdinfo/{dir_fd}"), "self")
            for entry in (status, *_stat_entries(names, dir_fd)):
                yield devices[status.st_dev], (entry.st_dev, entry.st_ino)


def _stat_entries(names: Iterable[str], dir_fd: int) -> Iterator[os.stat_result]:
    for name in names:
        with contextlib.suppress(OSError):  # a running node deletes files constantly
            yield os.stat(name, dir_fd=dir_fd, follow_symlinks=False)


def _list_open_files(pid: int, mounts: _Mounts) -> Iterator[tuple[str, str]]:
    """Yield the device of each open file of a process, and a path to pass to stat(2)."""
    base = f"{mounts.proc}/{pid}"
    try:
        names = os.listdir(f"{base}/fd")
    except OSError:
        return  # the process has exited
    for name in names:
        device = mounts.device(mounts.id_of(f"{base}/fdinfo/{name}"), str(pid))
        if device:
            yield device, f"{base}/fd/{name}"


class _Mounts:
    """The devices of all mounts, as ``major:minor``. Mount IDs are unique across mount namespaces."""

    def __init__(self, proc: TrustedPath) -> None:
        self.proc = proc
        self._devices: dict[str, str] = {}
        self._read: set[str] = set()

    def id_of(self, fdinfo: str) -> str:
        try:
            with open(fdinfo, "rb") as handle:
                found = _MOUNT_ID.search(handle.read(4096))
        except OSError:
            return ""
        return found[1].decode() if found else ""

    def device(self, mount_id: str, pid: str) -> str:
        """Return the device of a mount; empty if neither that process nor this one sees the mount."""
        for process in (pid, "self"):
            if mount_id in self._devices:
                break
            self._read_mounts(process)
        return self._devices.get(mount_id, "")

    def _read_mounts(self, pid: str) -> None:
        proc = PROC if pid == "self" else self.proc
        try:
            namespace = os.readlink(f"{proc}/{pid}/ns/mnt")
            if namespace in self._read:
                return
            self._devices.update({mount.id: mount.device for mount in read_mounts(pid, proc)})
        except (OSError, FileError):
            return  # the process has exited
        self._read.add(namespace)
