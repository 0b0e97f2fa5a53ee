# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Walk a directory tree that an account controls, and give it to another account.

The account may put something else under a name at any moment. So every entry is opened without following a link, and
what is asked and changed concerns what was opened. A directory is changed before its entries are read: from then on its
former owner can put nothing into it.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import re
import stat
import typing as t

from .errors import HaError
from .files import read_bytes
from .trust import user_name
from .trusted_path import TrustedPath

if t.TYPE_CHECKING:
    from collections.abc import Collection, Iterator

_MAX_DEPTH = 100
# Opened so, an entry needs no right to read it, and a device or a pipe does not notice.
_OPEN_ENTRY = os.O_PATH | os.O_NOFOLLOW | os.O_CLOEXEC
# acl(5) as the kernel stores it. What is created in a directory inherits the second one.
_ACL_XATTRS = ("system.posix_acl_access", "system.posix_acl_default")
_NO_ACL_ERRORS = (errno.ENODATA, errno.EOPNOTSUPP)
# ioctl_iflags(2): files that chattr(1) has made immutable or append-only.
_GET_FLAGS, _IMMUTABLE_FLAGS = 0x80086601, 0x10 | 0x20


class TreeError(HaError):
    """A directory tree has an entry that cannot be moved with it, or given away."""


class Entry(t.NamedTuple):
    """``fd`` is opened with O_PATH, and valid until the next entry is asked for; a directory's is, until its end."""

    path: str
    fd: int
    status: os.stat_result

    @property
    def open_path(self) -> str:
        """A path that leads to what was opened, also after something else was put in its place."""
        return f"/proc/self/fd/{self.fd}"


@contextlib.contextmanager
def open_parent(path: str) -> Iterator[tuple[int, str]]:
    """Open the directory that holds ``path``, without following a link on the way; yield it with the last name.

    It is opened with O_PATH, for calls that take a ``dir_fd``.
    """
    *folders, name = [part for part in path.split("/") if part]
    fd = os.open("/", _OPEN_ENTRY)
    try:
        for folder in folders:
            inner = os.open(folder, _OPEN_ENTRY | os.O_DIRECTORY, dir_fd=fd)
            os.close(fd)
            fd = inner
        yield fd, name
    finally:
        os.close(fd)


def walk(path: str) -> Iterator[Entry]:
    """Yield a directory and everything below it, each directory before its entries are read.

    ``lost+found``, which root has in every ext4 file system, is left out.
    """
    with open_parent(path) as (folder, name):
        yield from _walk(folder, name, path, _MAX_DEPTH)


def _walk(folder: int, name: str, path: str, levels: int) -> Iterator[Entry]:
    try:
        fd = os.open(name, _OPEN_ENTRY, dir_fd=folder)
    except FileNotFoundError:
        return  # a running node removes files all the time
    try:
        status = os.fstat(fd)
        if name == "lost+found" and levels == _MAX_DEPTH - 1 and status.st_uid == 0:
            return
        yield Entry(path, fd, status)
        if not stat.S_ISDIR(status.st_mode):
            return
        if not levels:
            raise TreeError(f"The directories in {path} are nested more than {_MAX_DEPTH} levels deep. Move them away")
        readable = os.open(".", os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC, dir_fd=fd)
        try:
            names = os.listdir(readable)
        finally:
            os.close(readable)
        for inner in sorted(names):
            yield from _walk(fd, inner, os.path.join(path, inner), levels - 1)
    finally:
        os.close(fd)


def find_unsuitable_entry(path: str, owners: Collection[int] = ()) -> str:
    """Return what ``hand_over`` would refuse in a directory tree, with the remedy; empty if it would accept all.

    ``owners`` are the accounts whose entries are accepted, by default the owner of ``path``.
    """
    examiner = _EntryChecker(path, owners)
    for entry in walk(path):
        trouble = examiner.trouble(entry) or _immutable_problem(entry)
        if trouble:
            return trouble
    return ""


def chown_tree(path: str, uid: int, gid: int, *, former: Collection[int] = (), keeps_unsuitable: bool = False) -> None:
    """Give a directory tree to an account, and take it from all others. TreeError names an entry that is refused.

    An entry of a third account would give the new one what is not the tree's. ``former`` are the accounts whose entries
    are accepted, by default the owner of ``path``; an interrupted call left entries of both. With ``keeps_unsuitable``
    entries that would be refused stay as they are.
    """
    examiner = _EntryChecker(path, {*former, uid} if former else ())
    for entry in walk(path):
        trouble = examiner.trouble(entry)
        if trouble and not keeps_unsuitable:
            raise TreeError(f"Cannot change the owner of {path}, because it contains {trouble}")
        if not trouble:
            _chown_entry(entry, uid, gid)


def _chown_entry(entry: Entry, uid: int, gid: int) -> None:
    """Make the account the owner, before the former owner's lists are removed: an owner could set them again."""
    status = entry.status
    if (status.st_uid, status.st_gid) != (uid, gid):
        os.chown(entry.open_path, uid, gid)
    if stat.S_ISLNK(status.st_mode):
        return  # it has neither a mode nor a list
    mode = stat.S_IMODE(status.st_mode)
    # With a list, the rights of the group are the limit of its entries, and not the group's own.
    rights = mode & (stat.S_IRWXU if _remove_acls(entry) else stat.S_IRWXU | stat.S_IRWXG)
    if rights != mode:
        os.chmod(entry.open_path, rights)


def _remove_acls(entry: Entry) -> bool:
    """Remove the access control lists of a file or directory; True if there was one for itself."""
    had_lists = []
    for name in _ACL_XATTRS if stat.S_ISDIR(entry.status.st_mode) else _ACL_XATTRS[:1]:
        try:
            os.getxattr(entry.open_path, name)  # to remove one where there is none succeeds, too
            os.removexattr(entry.open_path, name)
            had_lists.append(name)
        except OSError as exc:
            if exc.errno not in _NO_ACL_ERRORS:
                raise
    return _ACL_XATTRS[0] in had_lists


class _EntryChecker:
    """Finds entries that cannot be moved with a tree, or would give its next owner more than the tree."""

    def __init__(self, top: str, owners: Collection[int] = ()) -> None:
        self._top, self._owners = top, owners
        self._mounts = _mount_points()
        self._device: int | None = None

    def trouble(self, entry: Entry) -> str:
        """Return what is wrong with an entry and what to do about it, empty if nothing is. The top comes first."""
        path, status = entry.path, entry.status
        if self._device is None:
            self._device = status.st_dev
            self._owners = self._owners or (status.st_uid,)
            return ""
        if path in self._mounts or status.st_dev != self._device:
            return (
                f"a mount point or a subvolume ({path}), which would be back at its old path after a reboot; mount it "
                f"outside of {self._top}, and set its new path in the node's configuration (db_path for the block "
                "store)"
            )
        if stat.S_ISCHR(status.st_mode) or stat.S_ISBLK(status.st_mode):
            return f"a device ({path}); remove it"
        if stat.S_ISREG(status.st_mode) and status.st_nlink > 1:
            return f"a hard link ({path}); replace it with a copy, or move it away"
        if status.st_uid not in self._owners:
            return (
                f"an entry owned by {user_name(status.st_uid)} ({path}); give it to the owner of {self._top} with "
                "chown -R"
            )
        return ""


def _mount_points() -> frozenset[str]:
    """Return the paths of all mounts; those of files, too, on the same file system or another one."""
    table = (read_bytes(TrustedPath("/proc/self/mountinfo")) or b"").split(b"\n")
    return frozenset(
        os.fsdecode(re.sub(rb"\\(\d{3})", lambda match: bytes([int(match[1], 8)]), line.split(b" ", 5)[4]))
        for line in table
        if line
    )


def _immutable_problem(entry: Entry) -> str:
    """Return why not even root can change an entry; empty if it can, or if the file system does not tell."""
    if not stat.S_ISDIR(entry.status.st_mode) and not stat.S_ISREG(entry.status.st_mode):
        return ""
    with contextlib.suppress(OSError):
        fd = os.open(entry.open_path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
        try:
            flags = int.from_bytes(fcntl.ioctl(fd, _GET_FLAGS, bytes(8))[:4], "little")
        finally:
            os.close(fd)
        if flags & _IMMUTABLE_FLAGS:
            return f"an immutable entry ({entry.path}); run chattr -i -a {entry.path}"
    return ""
