# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure and flush the disks that a node depends on. The probes leave no files behind."""

from __future__ import annotations

import contextlib
import ctypes
import fcntl
import mmap
import os
import tempfile
import time
from collections.abc import Mapping

from .files import closing_fd
from .process import Runner
from .process import run as _run

# ioctl_ficlone(2)
_FICLONE = 0x40049409
_PAGE = b"\0" * 4096
RESERVED_BYTES = 256 << 20
"""Disk space that a copy leaves free for the node, which keeps writing."""


def free_bytes(path: str) -> int | None:
    """Return the bytes available to unprivileged users at ``path``, which need not exist yet."""
    stats = find_statvfs(_nearest_existing(path))
    return None if stats is None else stats.f_bavail * stats.f_frsize


def free_bytes_if_separate(path: str, other: str) -> int | None:
    """Return ``free_bytes`` of ``path`` if it is on a different file system than ``other``, otherwise None."""
    try:
        is_separate = os.stat(_nearest_existing(path)).st_dev != os.stat(_nearest_existing(other)).st_dev
    except OSError:
        return None
    return free_bytes(path) if is_separate else None


def find_shortage(sizes: Mapping[str, int]) -> str | None:
    """Return why data of these sizes does not fit at these paths, which may share a file system; None if it fits."""
    devices = {path: device_of(path) for path in sizes}
    for path, device in devices.items():
        needed = RESERVED_BYTES + sum(size for other, size in sizes.items() if devices[other] == device)
        free = free_bytes(path) or 0
        if needed > free:
            return f"{path} needs {needed >> 20} MiB of free disk space, but only {free >> 20} MiB are free"
    return None


def free_inodes(path: str) -> int | None:
    """Return the inodes available to unprivileged users at ``path``; None if the file system has no inode limit."""
    stats = find_statvfs(_nearest_existing(path))
    return None if stats is None or not stats.f_files else stats.f_favail


def device_of(path: str) -> int:
    """Return the device number of the file system that ``path`` is on, or would be on."""
    return os.stat(_nearest_existing(path)).st_dev


def is_mounted_with(path: str, flag: int) -> bool:
    """Return whether the file system of ``path`` has this statvfs(3) flag."""
    stats = find_statvfs(_nearest_existing(path))
    return stats is not None and bool(stats.f_flag & flag)


def allocated_bytes(path: str) -> int | None:
    """Return the disk space allocated to the files below a directory; None if there are no files."""
    total, has_files = 0, False
    for directory, _directories, names in os.walk(path):
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # a running node deletes files constantly
                total += os.lstat(os.path.join(directory, name)).st_blocks * 512
                has_files = True
    return total if has_files else None


def checkpoint_bytes(path: str, age_s: float = 3600) -> int:
    """Return the disk space needed to copy the files that were modified within the last ``age_s`` seconds."""
    recent, total = time.time() - age_s, 0
    for directory, _directories, names in os.walk(path):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                status = os.lstat(os.path.join(directory, name))
                total += status.st_blocks * 512 if status.st_mtime > recent else 0
    return 0 if total and supports_reflinks(path) else total


def timestamps_mapped_writes(directory: str) -> bool:
    """Return whether the first write through a memory map after a flush updates a file's timestamps."""
    with contextlib.suppress(OSError), tempfile.TemporaryFile(dir=directory, buffering=0) as file:
        file.write(_PAGE)
        with mmap.mmap(file.fileno(), 0) as mapped:
            mapped[0] = 1
            os.fsync(file.fileno())
            os.utime(file.fileno(), ns=(0, 0))
            mapped[0] = 2
        return os.fstat(file.fileno()).st_mtime_ns > 0
    return False


def supports_reflinks(directory: str) -> bool:
    """Return whether this directory supports reflinks: copies that use no space until they are modified."""
    try:
        with contextlib.ExitStack() as stack:
            source, copy = (os.open(directory, os.O_TMPFILE | os.O_RDWR, 0o600) for _number in range(2))
            for file in (source, copy):
                stack.callback(os.close, file)
            os.pwrite(source, _PAGE, 0)
            fcntl.ioctl(copy, _FICLONE, source)
    except OSError:
        return False
    return True


def file_system_type(path: str, run: Runner = _run) -> str | None:
    """Return the type of the file system that ``path`` is on, or would be on."""
    result = run(["findmnt", "--noheadings", "--first-only", "--output=FSTYPE", f"--target={_nearest_existing(path)}"])
    return result.stdout.strip() or None


def slowest_sync_ms(path: str, *, samples: int = 100, limit_s: float = 0.5) -> float | None:
    """Return the second-highest latency of a synced 4 KiB write at ``path``; None if it cannot be measured.

    One outlier is ignored. The probe uses O_TMPFILE, which some file systems do not support.
    """
    times: list[float] = []
    flags = os.O_TMPFILE | os.O_WRONLY
    with contextlib.suppress(OSError), closing_fd(os.open(_nearest_existing(path), flags, 0o600)) as file:
        begin = time.monotonic()
        while len(times) < samples and time.monotonic() - begin < limit_s:
            before = time.monotonic()
            os.pwrite(file, _PAGE, len(times) * len(_PAGE))
            os.fdatasync(file)
            times.append(time.monotonic() - before)
    return round(sorted(times)[-2:][0] * 1000, 2) if times else None


def flush_tree(path: str) -> None:
    """Flush each file system that holds a part of this directory. Raises OSError if a write has failed.

    sync(2) would report no error, and would also wait for unrelated mounts, such as a dead network share.
    """
    devices = {os.stat(directory).st_dev: directory for directory, _directories, _names in os.walk(path)}
    for directory in {**devices, os.stat(path).st_dev: path}.values():
        with closing_fd(os.open(directory, os.O_RDONLY | os.O_DIRECTORY)) as descriptor:
            _syncfs(descriptor)


def _syncfs(descriptor: int) -> None:
    if ctypes.CDLL(None, use_errno=True).syncfs(descriptor) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def find_statvfs(path: str) -> os.statvfs_result | None:
    try:
        return os.statvfs(path)
    except OSError:
        return None


def _nearest_existing(path: str) -> str:
    """Return ``path``, or its nearest existing ancestor."""
    while not os.path.exists(path) and path not in ("", "/"):
        path = os.path.dirname(path)
    return path or "/"
