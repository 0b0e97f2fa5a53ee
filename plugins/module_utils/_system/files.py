# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""File helpers: atomic writes, atomic symlink switches and checksums.

These functions use the privileges of the calling process, so they accept only a ``TrustedPath``.
"""

from __future__ import annotations

import contextlib
import hashlib
import mmap
import os
import re
import shutil
import stat
import typing as t
from collections.abc import Iterable, Iterator

from .errors import HaError
from .trusted_path import TrustedPath, join, parent

MAX_FILE_BYTES = 64 << 20
"""Size limit for a file that is read into memory. Configurations, keys and /proc tables are far smaller."""
MAX_BINARY_BYTES = 4 << 30
"""Size limit for a file that is only hashed."""
# Applied to every mode: no file gets setuid, setgid or sticky bits, or write access for group and others.
_MODE_MASK = 0o755


_Data = t.Union[bytes, mmap.mmap]


class FileError(HaError):
    """A file could not be read or written."""


# A descriptor of /proc/self/fd, kept for use after chroot(2): the new root may have no /proc.
_proc_fd_dir: list[int] = []


def pin_proc_fd_dir() -> None:
    """Keep /proc/self/fd open, so that ``open_regular`` still works after this process has called chroot(2)."""
    _proc_fd_dir[:] = [os.open("/proc/self/fd", os.O_PATH | os.O_DIRECTORY | os.O_CLOEXEC)]


@contextlib.contextmanager
def closing_fd(fd: int) -> Iterator[int]:
    """Like ``contextlib.closing``, for a file descriptor."""
    try:
        yield fd
    finally:
        os.close(fd)


@contextlib.contextmanager
def open_regular(path: TrustedPath, *, follow_link: bool = True) -> Iterator[t.BinaryIO]:
    """Open a regular file for reading. Other file types are never opened: opening a device can have side effects."""
    with closing_fd(os.open(path, os.O_PATH | os.O_CLOEXEC | (0 if follow_link else os.O_NOFOLLOW))) as path_fd:
        if not stat.S_ISREG(os.fstat(path_fd).st_mode):
            raise FileError(f"{path} is not a regular file. Move it away")
        fd = _reopen(path_fd, path)
    with os.fdopen(fd, "rb") as handle:
        yield handle


def _reopen(path_fd: int, path: str) -> int:
    """Reopen an O_PATH descriptor for reading. This yields the same file even if its path has been replaced."""
    flags = os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY | os.O_CLOEXEC
    try:
        if _proc_fd_dir:
            return os.open(str(path_fd), flags, dir_fd=_proc_fd_dir[0])
        return os.open(f"/proc/self/fd/{path_fd}", flags)
    except OSError as exc:
        raise OSError(exc.errno, exc.strerror, path) from None


def read_bytes(path: TrustedPath, *, max_bytes: int = MAX_FILE_BYTES, follow_link: bool = True) -> bytes | None:
    """Return the content of a regular file, or None if it is missing. Raise FileError above ``max_bytes``."""
    try:
        with open_regular(path, follow_link=follow_link) as handle:
            content = handle.read(max_bytes + 1)
    except FileNotFoundError:
        return None
    except OSError as exc:
        raise FileError(f"{path} cannot be read: {exc.strerror}") from exc
    if len(content) > max_bytes:
        raise FileError(f"{path} is larger than the limit of {max_bytes} bytes. Check that it is the right file")
    return content


def read_text(path: TrustedPath, *, max_bytes: int = MAX_FILE_BYTES) -> str:
    """Return the text of a file, empty if it is missing. Invalid UTF-8 is replaced, so never write the text back."""
    return (read_bytes(path, max_bytes=max_bytes) or b"").decode("utf-8", "replace")


def fsync_dir(path: TrustedPath) -> None:
    """Make a rename in this directory survive a power loss (see NOTES in fsync(2))."""
    with closing_fd(os.open(path, os.O_RDONLY | os.O_DIRECTORY)) as fd:
        os.fsync(fd)


def write_atomic(path: TrustedPath, data: _Data, *, mode: int, uid: int | None = None, gid: int | None = None) -> bool:
    """Atomically write ``data`` to ``path`` with this mode and owner. Return whether anything changed.

    The temporary file is created with mode 0600 and gets its final mode last, so a secret is never exposed during the
    write. Temporary files that killed processes left next to ``path`` are removed.

    A symlink at ``path`` is replaced, not followed. Special bits such as setuid, and write access for group and others,
    are dropped from ``mode``.
    """
    remove_temp_files(path)
    if not needs_write(path, data, mode=mode, uid=uid, gid=gid):
        return False
    owner = (os.geteuid() if uid is None else uid, os.getegid() if gid is None else gid)

    def write(temporary: str) -> None:
        fd = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
        with os.fdopen(fd, "wb") as handle:
            handle.write(data)
            handle.flush()
            os.fchown(fd, *owner)
            os.fchmod(fd, mode & _MODE_MASK)
            os.fsync(fd)

    try:
        _replace_atomically(path, write)
    except OSError as exc:
        raise FileError(f"{path} cannot be written: {exc.strerror}") from exc
    return True


def needs_write(path: TrustedPath, data: _Data, *, mode: int, uid: int | None = None, gid: int | None = None) -> bool:
    """Return whether ``write_atomic`` with the same arguments would change anything."""
    expected = (os.geteuid() if uid is None else uid, os.getegid() if gid is None else gid, mode & _MODE_MASK)
    try:
        status = os.lstat(path)
    except FileNotFoundError:
        return True
    if not stat.S_ISREG(status.st_mode) or status.st_size != len(data):
        return True
    attributes = (status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode))
    return attributes != expected or read_bytes(path, max_bytes=len(data)) != data


def switch_link(link: TrustedPath, target: str) -> bool:
    """Atomically point ``link`` at ``target`` and fsync the directory. Return whether the link changed."""
    if read_link(link) == target:
        return False
    try:
        _replace_atomically(link, lambda temporary: os.symlink(target, temporary))
    except OSError as exc:
        raise FileError(f"{link} cannot be pointed at {target}: {exc.strerror}") from exc
    return True


def _replace_atomically(path: TrustedPath, create: t.Callable[[str], None]) -> None:
    """Call ``create`` with a temporary path next to ``path``, then rename the result to ``path``."""
    directory = parent(path) or TrustedPath(".")
    temporary = join(directory, f".{os.path.basename(path)}.{os.getpid()}.new")
    try:
        _unlink_if_exists(temporary)  # left by a killed process with the same PID
        create(temporary)
        os.rename(temporary, path)
    except BaseException:
        with contextlib.suppress(FileError):
            _unlink_if_exists(temporary)
        raise
    fsync_dir(directory)


def find_temp_files(path: TrustedPath) -> list[TrustedPath]:
    """Return the temporary files that killed processes left next to ``path``. They may contain a secret.

    Their names include the PID: with a shared name, one process could rename another's partially written file.
    """
    directory, name = parent(path), os.path.basename(path)
    pattern = re.compile(rf"\.{re.escape(name)}\.\d+\.new")
    try:
        return [join(directory, entry) for entry in os.listdir(directory or ".") if pattern.fullmatch(entry)]
    except FileNotFoundError:
        return []
    except OSError as exc:
        raise FileError(f"{directory} cannot be listed: {exc.strerror}") from exc


def remove_temp_files(path: TrustedPath) -> list[TrustedPath]:
    """Remove the files that ``find_temp_files`` finds, and return them."""
    return remove_files(find_temp_files(path))


def read_link(link: str) -> str | None:
    """Return the target of ``link``, or None if it is not a symlink."""
    try:
        return os.readlink(link)
    except OSError:
        return None


def sha256_file(path: TrustedPath, *, max_bytes: int = MAX_BINARY_BYTES) -> str:
    """Return the SHA-256 of a regular file. Raise FileError if it is missing or larger than ``max_bytes``."""
    digest, size = hashlib.sha256(), 0
    try:
        with open_regular(path) as handle:
            for chunk in iter(lambda: handle.read(1 << 20), b""):
                digest.update(chunk)
                size += len(chunk)
                if size > max_bytes:
                    raise FileError(
                        f"{path} is larger than the limit of {max_bytes} bytes. Check that it is the right file"
                    )
    except OSError as exc:
        raise FileError(f"{path} cannot be read: {exc.strerror}") from exc
    return digest.hexdigest()


def find_sha256(path: TrustedPath) -> str | None:
    """Return the SHA-256 of a regular file, or None if there is none."""
    return sha256_file(path) if os.path.isfile(path) else None


def _strip_trailing_slash(path: TrustedPath) -> TrustedPath:
    # With a trailing slash, the kernel follows a symlink despite O_NOFOLLOW.
    return TrustedPath(path.rstrip("/") or "/")


def make_dirs(path: TrustedPath, *, mode: int, uid: int = 0, gid: int = 0) -> bool:
    """Create a directory and any missing parents (0755, owned by the caller). Return whether it was created."""
    path = _strip_trailing_slash(path)
    if os.path.isdir(path):
        return False
    parent_dir = parent(path)
    if parent_dir and not os.path.isdir(parent_dir):
        make_dirs(parent_dir, mode=0o755, uid=os.geteuid(), gid=os.getegid())
    try:
        with closing_fd(os.open(parent_dir or ".", os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)) as parent_fd:
            name = os.path.basename(path)
            os.mkdir(name, 0o700, dir_fd=parent_fd)
            # The owner of the parent directory can replace the new directory with a symlink at any time.
            fd = os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC, dir_fd=parent_fd)
        with closing_fd(fd):
            os.fchown(fd, uid, gid)
            os.fchmod(fd, mode)
    except OSError as exc:
        raise FileError(f"{path} cannot be created: {exc.strerror}") from exc
    return True


def has_entries(directory: str) -> bool:
    return os.path.isdir(directory) and bool(os.listdir(directory))


def remove_tree(path: TrustedPath, *, ignore_errors: bool = False) -> None:
    """Remove a directory and everything in it, without following links."""
    shutil.rmtree(path, ignore_errors=ignore_errors)


def remove_path(path: TrustedPath) -> None:
    """Remove a file, a link or a directory tree, if it exists."""
    if os.path.isdir(path) and not os.path.islink(path):
        remove_tree(path)
    else:
        _unlink_if_exists(path)


def remove_empty_dir(path: TrustedPath) -> None:
    """Remove a directory if it exists and is empty."""
    with contextlib.suppress(OSError):
        os.rmdir(path)


def rename(path: TrustedPath, new_path: TrustedPath) -> None:
    """Rename a file or directory, replacing whatever is at the new path."""
    os.rename(path, new_path)


def remove_files(paths: Iterable[TrustedPath]) -> list[TrustedPath]:
    """Remove the files (or links) that exist, and return their names."""
    return [path for path in paths if _unlink_if_exists(path)]


def _unlink_if_exists(path: TrustedPath) -> bool:
    try:
        os.unlink(path)
    except FileNotFoundError:
        return False
    except OSError as exc:
        raise FileError(f"{path} cannot be removed: {exc.strerror}") from exc
    return True
