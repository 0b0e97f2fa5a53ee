# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and write files: atomic replacement, symbolic links that are switched, checksums.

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

from .errors import HaError
from .trusted_path import TrustedPath, join, parent

if t.TYPE_CHECKING:
    from collections.abc import Iterable, Iterator


MAX_FILE_BYTES = 64 << 20
"""Bytes of a file that is read into memory. Configurations, keys and tables of the kernel are far smaller."""
MAX_BINARY_BYTES = 4 << 30
"""Bytes of a file that is only hashed."""
# Limits every mode: no file gets set-user-ID or the like, or write access for group and others.
_MODE_MASK = 0o755


_Data = t.Union[bytes, mmap.mmap]


class FileError(HaError):
    """A file could not be read or written as asked."""


# The directory of this process's descriptors, once it has changed its root directory: /proc may be missing there.
_proc_fd_dir: list[int] = []


def pin_proc_fd_dir() -> None:
    """Let ``open_plain`` work in this process after a change of its root directory."""
    _proc_fd_dir[:] = [os.open("/proc/self/fd", os.O_PATH | os.O_DIRECTORY | os.O_CLOEXEC)]


@contextlib.contextmanager
def open_regular(path: TrustedPath, *, follow_link: bool = True) -> Iterator[t.BinaryIO]:
    """Open a regular file for reading. Anything else is not opened: some devices act when they are."""
    place = os.open(path, os.O_PATH | os.O_CLOEXEC | (0 if follow_link else os.O_NOFOLLOW))
    try:
        if not stat.S_ISREG(os.fstat(place).st_mode):
            raise FileError(f"{path} is not a regular file. Move it away")
        fd = _reopen(place, path)
    finally:
        os.close(place)
    with os.fdopen(fd, "rb") as handle:
        yield handle


def _reopen(place: int, path: str) -> int:
    """Open for reading what a descriptor of O_PATH stands for, whatever is at its path by now."""
    flags = os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY | os.O_CLOEXEC
    try:
        if _proc_fd_dir:
            return os.open(str(place), flags, dir_fd=_proc_fd_dir[0])
        return os.open(f"/proc/self/fd/{place}", flags)
    except OSError as exc:
        raise OSError(exc.errno, exc.strerror, path) from None


def read_bytes(path: TrustedPath, *, max_bytes: int = MAX_FILE_BYTES, follow_link: bool = True) -> bytes | None:
    """Return the content of a plain file of at most ``most`` bytes, None where there is none; FileError otherwise."""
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


def fsync_dir(path: TrustedPath) -> None:
    """Make a rename in this directory survive a power cut (fsync(2), NOTES)."""
    fd = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


def write_atomic(path: TrustedPath, data: _Data, *, mode: int, uid: int | None = None, gid: int | None = None) -> bool:
    """Put ``data`` at ``path`` with this mode and owner, by one rename; True if anything differed before.

    The temporary file is created 0600 and gets its final mode last, so a secret is never readable half-way. One that a
    killed process has left beside ``path`` is removed.
    A symbolic link at ``path`` is replaced, not followed. Set-user-ID and the like, and rights of others to write, are
    left out.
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
    """Tell whether ``write_atomic`` with the same arguments would change anything."""
    expected = (os.geteuid() if uid is None else uid, os.getegid() if gid is None else gid, mode & _MODE_MASK)
    try:
        present = os.lstat(path)
    except FileNotFoundError:
        return True
    if not stat.S_ISREG(present.st_mode) or present.st_size != len(data):
        return True
    attributes = (present.st_uid, present.st_gid, stat.S_IMODE(present.st_mode))
    return attributes != expected or read_bytes(path, max_bytes=len(data)) != data


def switch_link(link: TrustedPath, target: str) -> bool:
    """Point ``link`` at ``target`` by one rename(2) and fsync the directory; True if it pointed elsewhere."""
    if read_link(link) == target:
        return False
    try:
        _replace_atomically(link, lambda temporary: os.symlink(target, temporary))
    except OSError as exc:
        raise FileError(f"{link} cannot be pointed at {target}: {exc.strerror}") from exc
    return True


def _replace_atomically(path: TrustedPath, make: t.Callable[[str], None]) -> None:
    """Have ``make`` create a temporary file beside ``path``, and rename it to ``path``."""
    folder = parent(path) or TrustedPath(".")
    temporary = join(folder, f".{os.path.basename(path)}.{os.getpid()}.new")
    try:
        _unlink_if_exists(temporary)  # left by a killed process that had the same id
        make(temporary)
        os.rename(temporary, path)
    except BaseException:
        with contextlib.suppress(FileError):
            _unlink_if_exists(temporary)
        raise
    fsync_dir(folder)


def find_temp_files(path: TrustedPath) -> list[TrustedPath]:
    """Return the temporary files that killed processes have left beside ``path``: they may hold a secret.

    Their names contain the process id: with a shared name one process could rename the half-written file of another.
    """
    folder, name = parent(path), os.path.basename(path)
    pattern = re.compile(rf"\.{re.escape(name)}\.\d+\.new")
    try:
        return [join(folder, entry) for entry in os.listdir(folder or ".") if pattern.fullmatch(entry)]
    except FileNotFoundError:
        return []
    except OSError as exc:
        raise FileError(f"{folder} cannot be listed: {exc.strerror}") from exc


def remove_temp_files(path: TrustedPath) -> list[TrustedPath]:
    """Remove ``unfinished(path)``, and return it."""
    return remove_files(find_temp_files(path))


def read_link(link: str) -> str | None:
    """Return where ``link`` points, or None where it is not a symbolic link."""
    try:
        return os.readlink(link)
    except OSError:
        return None


def sha256_file(path: TrustedPath, *, max_bytes: int = MAX_BINARY_BYTES) -> str:
    """Return the checksum of a plain file of at most ``most`` bytes; FileError where there is none."""
    digest, size = hashlib.sha256(), 0
    try:
        with open_regular(path) as handle:
            for piece in iter(lambda: handle.read(1 << 20), b""):
                digest.update(piece)
                size += len(piece)
                if size > max_bytes:
                    raise FileError(
                        f"{path} is larger than the limit of {max_bytes} bytes. Check that it is the right file"
                    )
    except OSError as exc:
        raise FileError(f"{path} cannot be read: {exc.strerror}") from exc
    return digest.hexdigest()


def _strip_trailing_slash(path: TrustedPath) -> TrustedPath:
    # With a slash at the end the kernel follows a link in spite of O_NOFOLLOW.
    return TrustedPath(path.rstrip("/") or "/")


def make_dirs(path: TrustedPath, *, mode: int, uid: int = 0, gid: int = 0) -> bool:
    """Create a directory, and missing parents (0755, owned by the caller); True if it was created."""
    path = _strip_trailing_slash(path)
    if os.path.isdir(path):
        return False
    above = parent(path)
    if above and not os.path.isdir(above):
        make_dirs(above, mode=0o755, uid=os.geteuid(), gid=os.getegid())
    try:
        parent_fd = os.open(above or ".", os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        try:
            name = os.path.basename(path)
            os.mkdir(name, 0o700, dir_fd=parent_fd)
            # The owner of the parent directory can replace the new one by a link at any moment.
            fd = os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC, dir_fd=parent_fd)
        finally:
            os.close(parent_fd)
        try:
            os.fchown(fd, uid, gid)
            os.fchmod(fd, mode)
        finally:
            os.close(fd)
    except OSError as exc:
        raise FileError(f"{path} cannot be created: {exc.strerror}") from exc
    return True


def remove_tree(path: TrustedPath, *, ignore_errors: bool = False) -> None:
    """Remove a directory and everything in it, without following links."""
    shutil.rmtree(path, ignore_errors=ignore_errors)


def remove_empty_dir(path: TrustedPath) -> None:
    """Remove a directory if it exists and is empty."""
    with contextlib.suppress(OSError):
        os.rmdir(path)


def rename(path: TrustedPath, new_path: TrustedPath) -> None:
    """Rename a file or a directory, and replace what is at the new path."""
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
