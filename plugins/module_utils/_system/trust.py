# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether root can trust a path that an untrusted account might control.

Root uses a file, directory, binary or value only if the service account can neither write it nor redirect the path to
it. Everything else is read, written and executed with the account's own privileges (see ``as_account``), or refused
with the reason.

* ``exposure(path, account)`` returns None if root can trust the path. Otherwise it returns what the account can change,
  and how to fix that.
* ``exposure(path, None)`` does the same for all accounts except root.
* ``as_account.rights_for(path, account)`` returns the privileges with which to access the path.

An owner can always write, because it can change the mode. Groups, ACLs and parent directories are checked too.
"""

from __future__ import annotations

import contextlib
import grp
import os
import pwd
import shlex
import stat
import struct
import typing as t

if t.TYPE_CHECKING:
    from .as_account import Account

_MAX_LINKS = 40
# acl(5) as the kernel stores it: a version, then tag, permissions and id of each entry.
_ACL, _ACL_ENTRY = "system.posix_acl_access", struct.Struct("<HHI")
_NAMED_USER, _OWNING_GROUP, _NAMED_GROUP = 0x02, 0x04, 0x08

CODE_LOADING = ("LD_PRELOAD", "LD_LIBRARY_PATH", "LD_AUDIT", "GCONV_PATH")
"""Variables that make a process load code from a file, which could arrive with a copied block store."""


class Exposure(t.NamedTuple):
    """A file or directory (``exposed_path``) that an account can change, why it can, and a command that prevents it."""

    exposed_path: str
    reason: str
    remedy: str


def exposure(
    path: str, account: Account | None, *, content: bool = True, equals_root: t.Collection[int] = ()
) -> Exposure | None:
    """Return how the account can control an absolute path, or None if it cannot.

    If ``account`` is None, check all accounts except root and the UIDs in ``equals_root``. Without ``content``, check
    only the parent directories and links, not the file or directory itself. A missing path that only root can create is
    not exposed.
    """
    if account is not None and account.uid in (0, os.geteuid()):
        return None
    suspects = _Suspects(account, {0, *equals_root})
    directory, names, links = "/", path.split("/"), 0
    while names:
        name = names.pop(0)
        if name in ("", "."):
            continue
        entry_path, parent = os.path.join(directory, name), os.stat(directory)
        writable, is_sticky = _write_access(directory, parent, suspects), bool(parent.st_mode & stat.S_ISVTX)
        if writable and not is_sticky:
            return writable
        try:
            entry = os.lstat(entry_path)
        except (OSError, ValueError):  # missing, or not a valid file name
            return writable
        # In a sticky directory, only the owner of the directory or of the entry can replace the entry.
        is_owner = suspects.include_user(entry.st_uid)
        if is_owner and (writable or stat.S_ISLNK(entry.st_mode)):
            return _owned_by_account(entry_path, entry.st_uid)
        if writable and suspects.include_user(parent.st_uid):
            return writable
        if not stat.S_ISLNK(entry.st_mode):
            directory = entry_path
            continue
        links += 1
        if links > _MAX_LINKS:
            return Exposure(entry_path, f"{entry_path} is a symbolic link loop", f"remove {entry_path}")
        target = os.readlink(entry_path)
        names = target.split("/") + names
        directory = "/" if target.startswith("/") else directory
    return _write_access(directory, os.stat(directory), suspects) if content else None


class _Suspects(t.NamedTuple):
    """One account, or else all that are not ``trusted``."""

    account: Account | None
    trusted: t.AbstractSet[int]

    def include_user(self, uid: int) -> bool:
        return uid not in self.trusted if self.account is None else uid == self.account.uid

    def include_group(self, gid: int) -> bool:
        """Debian's ``staff``, which owns /usr/local, has no members."""
        if self.account is not None:
            return gid in (self.account.gid, *self.account.groups)
        users = pwd.getpwall()
        with contextlib.suppress(KeyError):
            if set(grp.getgrgid(gid).gr_mem) - {each.pw_name for each in users if each.pw_uid in self.trusted}:
                return True
        return any(each.pw_gid == gid and each.pw_uid not in self.trusted for each in users)


def _owned_by_account(path: str, uid: int) -> Exposure:
    return Exposure(path, f"{path} belongs to {user_name(uid)}", f"chown -h root {shlex.quote(path)}")


def _write_access(path: str, status: os.stat_result, suspects: _Suspects) -> Exposure | None:
    """Return why the account can write to a file or directory, or None if it cannot."""
    if suspects.include_user(status.st_uid):
        return _owned_by_account(path, status.st_uid)
    if status.st_mode & stat.S_IWOTH:
        return Exposure(path, f"every account can write to {path}", f"chmod o-w {shlex.quote(path)}")
    # With an ACL, the group bits are its mask: if they forbid writing, no ACL entry can allow it.
    if not status.st_mode & stat.S_IWGRP:
        return None
    for tag, number in _writers(path):
        gid = status.st_gid if tag == _OWNING_GROUP else number
        if tag == _NAMED_USER and suspects.include_user(number):
            return Exposure(path, f"an ACL lets {user_name(number)} write to {path}", f"setfacl -b {shlex.quote(path)}")
        if tag != _NAMED_USER and suspects.include_group(gid):
            return Exposure(path, f"group {name_of_group(gid)} can write to {path}", f"chmod g-w {shlex.quote(path)}")
    return None


def _writers(path: str) -> list[tuple[int, int]]:
    """Return tag and ID of each user and group, except the owner, that may write if the mode's group bits allow it."""
    entries = b""
    with contextlib.suppress(OSError):  # no ACL, or the file system does not support ACLs
        entries = os.getxattr(path, _ACL)[4:]
    listed = [(tag, number) for tag, permissions, number in _ACL_ENTRY.iter_unpack(entries) if permissions & 2]
    writer_tags = (_NAMED_USER, _OWNING_GROUP, _NAMED_GROUP)
    return [entry for entry in listed if entry[0] in writer_tags] if entries else [(_OWNING_GROUP, 0)]


def user_name(uid: int) -> str:
    """Return ``user <name>`` for a UID, or ``user <number>`` if it has no name."""
    return f"user {name_of_user(uid)}"


def name_of_user(uid: int) -> str:
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def name_of_group(gid: int) -> str:
    try:
        return grp.getgrgid(gid).gr_name
    except KeyError:
        return str(gid)
