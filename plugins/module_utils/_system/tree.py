# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Safely walk and chown a directory tree that another account controls.

That account can replace any entry at any time. So every entry is opened without following symlinks, and is inspected
and changed through its descriptor. A directory is chowned before it is listed, so that its former owner can no longer
add entries.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import stat
import typing as t
from collections.abc import Collection, Iterator

from .errors import HaError
from .files import closing_fd
from .procfs import read_mounts
from .trust import user_name

_MAX_DEPTH = 100
# With these flags, opening needs no read permission and has no effect on a device or a pipe.
_OPEN_ENTRY = os.O_PATH | os.O_NOFOLLOW | os.O_CLOEXEC
# The extended attributes that store acl(5). New entries of a directory inherit the second.
_ACL_XATTRS = ("system.posix_acl_access", "system.posix_acl_default")
_NO_ACL_ERRORS = (errno.ENODATA, errno.EOPNOTSUPP)
# ioctl_iflags(2): files that chattr(1) has made immutable or append-only.
_GET_FLAGS, _IMMUTABLE_FLAGS = 0x80086601, 0x10 | 0x20


class TreeError(HaError):
    """A directory tree has an entry that cannot be moved or chowned with it."""


class Entry(t.NamedTuple):
    """``fd`` is an O_PATH descriptor, valid until the next entry is requested or a directory's subtree is done."""

    path: str
    fd: int
    status: os.stat_result

    @property
    def open_path(self) -> str:
        """A path to the opened file, which stays valid even if the entry is replaced."""
        return f"/proc/self/fd/{self.fd}"


@contextlib.contextmanager
def open_parent(path: str) -> Iterator[tuple[int, str]]:
    """Open the parent directory of ``path`` without following any symlink, and yield it with the base name.

    It is opened with O_PATH, for calls that take a ``dir_fd``.
    """
    *directories, name = [part for part in path.split("/") if part]
    fd = os.open("/", _OPEN_ENTRY)
    try:
        for directory in directories:
            inner = os.open(directory, _OPEN_ENTRY | os.O_DIRECTORY, dir_fd=fd)
            os.close(fd)
            fd = inner
        yield fd, name
    finally:
        os.close(fd)


def walk(path: str) -> Iterator[Entry]:
    """Yield a directory and everything below it. Each directory is yielded before it is listed.

    Root's ``lost+found``, which every ext4 file system has, is skipped.
    """
    with open_parent(path) as (dir_fd, name):
        yield from _walk(dir_fd, name, path, _MAX_DEPTH)


def _walk(dir_fd: int, name: str, path: str, levels: int) -> Iterator[Entry]:
    try:
        fd = os.open(name, _OPEN_ENTRY, dir_fd=dir_fd)
    except FileNotFoundError:
        return  # a running node deletes files constantly
    with closing_fd(fd):
        status = os.fstat(fd)
        if name == "lost+found" and levels == _MAX_DEPTH - 1 and status.st_uid == 0:
            return
        yield Entry(path, fd, status)
        if not stat.S_ISDIR(status.st_mode):
            return
        if not levels:
            raise TreeError(f"The directories in {path} are nested more than {_MAX_DEPTH} levels deep. Move them away")
        with closing_fd(os.open(".", os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC, dir_fd=fd)) as readable:
            names = os.listdir(readable)
        for inner in sorted(names):
            yield from _walk(fd, inner, os.path.join(path, inner), levels - 1)


def find_unsuitable_entry(path: str, owners: Collection[int] = ()) -> str | None:
    """Describe the first entry that ``chown_tree`` would refuse, with a remedy; None if there is none.

    ``owners`` are the accounts whose entries are accepted, by default the owner of ``path``.
    """
    checker = _EntryChecker(path, owners)
    for entry in walk(path):
        problem = checker.find_problem(entry) or _immutable_problem(entry)
        if problem:
            return problem
    return None


def chown_tree(path: str, uid: int, gid: int, *, former: Collection[int] = (), keeps_unsuitable: bool = False) -> None:
    """Chown a directory tree to an account, and revoke all other access. Raise TreeError for an unsuitable entry.

    Chowning an entry of a third account would give the new owner something that does not belong to the tree. ``former``
    are the accounts whose entries are accepted, by default the owner of ``path``; an interrupted call leaves entries of
    both owners. With ``keeps_unsuitable``, unsuitable entries are skipped instead.
    """
    checker = _EntryChecker(path, {*former, uid} if former else ())
    for entry in walk(path):
        problem = checker.find_problem(entry)
        if problem and not keeps_unsuitable:
            raise TreeError(f"Cannot change the owner of {path}, because it contains {problem}")
        if not problem:
            _chown_entry(entry, uid, gid)


def _chown_entry(entry: Entry, uid: int, gid: int) -> None:
    """Change the owner first and remove the ACLs afterwards: the former owner could otherwise set them again."""
    status = entry.status
    if (status.st_uid, status.st_gid) != (uid, gid):
        os.chown(entry.open_path, uid, gid)
    if stat.S_ISLNK(status.st_mode):
        return  # a symlink has neither a mode nor an ACL
    mode = stat.S_IMODE(status.st_mode)
    # With an ACL, the group bits are the ACL mask, not the permissions of the group.
    rights = mode & (stat.S_IRWXU if _remove_acls(entry) else stat.S_IRWXU | stat.S_IRWXG)
    if rights != mode:
        os.chmod(entry.open_path, rights)


def _remove_acls(entry: Entry) -> bool:
    """Remove the ACLs of a file or directory. Return whether it had an access ACL."""
    removed = []
    for name in _ACL_XATTRS if stat.S_ISDIR(entry.status.st_mode) else _ACL_XATTRS[:1]:
        try:
            os.getxattr(entry.open_path, name)  # removexattr also succeeds if there is no ACL
            os.removexattr(entry.open_path, name)
            removed.append(name)
        except OSError as exc:
            if exc.errno not in _NO_ACL_ERRORS:
                raise
    return _ACL_XATTRS[0] in removed


class _EntryChecker:
    """Detects entries that cannot be moved with a tree, or would give its new owner access beyond the tree."""

    def __init__(self, top: str, owners: Collection[int] = ()) -> None:
        self._top, self._owners = top, owners
        self._mounts = {mount.point for mount in read_mounts()}  # also bind mounts, which st_dev does not show
        self._device: int | None = None

    def find_problem(self, entry: Entry) -> str | None:
        """Return what is wrong with an entry and its remedy, or None. Pass the top directory first."""
        path, status = entry.path, entry.status
        if self._device is None:
            self._device = status.st_dev
            self._owners = self._owners or (status.st_uid,)
            return None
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
        return None


def _immutable_problem(entry: Entry) -> str | None:
    """Return why not even root can change an entry; None if it can, or if the file system has no such flags."""
    if not stat.S_ISDIR(entry.status.st_mode) and not stat.S_ISREG(entry.status.st_mode):
        return None
    with contextlib.suppress(OSError):
        with closing_fd(os.open(entry.open_path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)) as fd:
            flags = int.from_bytes(fcntl.ioctl(fd, _GET_FLAGS, bytes(8))[:4], "little")
        if flags & _IMMUTABLE_FLAGS:
            return f"an immutable entry ({entry.path}); run chattr -i -a {entry.path}"
    return None
