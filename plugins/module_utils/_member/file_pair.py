# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Atomically replace files that only work together: a crash leaves either all old or all new contents.

rename(2) replaces one file at a time. So both versions are staged, each path temporarily becomes a link through
``<staging>/current``, and one rename of that link switches them all. The paths then become regular files again.
"""

from __future__ import annotations

import functools
import os
import shutil
import stat
import typing as t
from collections.abc import Callable, Mapping, Sequence

from .._system.as_account import Account, rights_in, with_account
from .._system.errors import HaError
from .._system.files import fsync_dir, make_dirs, read_bytes, read_link, switch_link, write_atomic
from .._system.trusted_path import TrustedPath, join, parent

STAGING = ".evnode-rotation"


class FilePairError(HaError):
    """The files cannot be replaced together."""


class Ownership(t.NamedTuple):
    """Owner, group and permission bits of a file."""

    uid: int
    gid: int
    mode: int

    def is_readable_by(self, account: Account) -> bool:
        if account.uid in (0, self.uid):
            return account.uid == 0 or bool(self.mode & stat.S_IRUSR)
        return bool(self.mode & (stat.S_IRGRP if self.gid in (account.gid, *account.groups) else stat.S_IROTH))

    def write(self, content: bytes, path: TrustedPath) -> bool:
        return write_atomic(path, content, mode=self.mode, uid=self.uid, gid=self.gid)


def ownership_after_write(writer: Account, path: str) -> Ownership:
    """Return the ownership of a file, as far as ``writer`` can preserve it when it replaces the file."""
    uid, gid, mode = with_account(writer, path, _stat)
    if writer.uid != 0:
        uid, gid = writer.uid, gid if gid in writer.groups else writer.gid
    return Ownership(uid, gid, mode)


def is_interrupted(paths: Sequence[str], account: Account) -> bool:
    """Return whether an earlier ``replace`` left its staging directory behind."""
    staging = _staging(paths, account)
    return with_account(_writer(staging, account), staging, os.path.lexists)


def require_replaceable(paths: Sequence[str], account: Account) -> None:
    """Raise FilePairError for a link that ``replace`` did not create, or a directory that cannot be written."""
    staging = _staging(paths, account)
    for index, path in enumerate(paths):
        writer = _writer(path, account)
        if with_account(writer, path, read_link) not in (None, _link_target(staging, index)):
            raise FilePairError(
                f"{path} is a symbolic link, so another tool may manage it. Replace the link with a regular file"
            )
        if not with_account(writer, os.path.dirname(path), lambda directory: os.access(directory, os.W_OK)):
            raise FilePairError(f"The directory of {path} is read-only. Make it writable for its owner")


def replace(contents: Mapping[str, bytes], account: Account, verify: Callable[[list[str]], object]) -> None:
    """Replace the files that ``account`` reads. ``verify`` gets the paths of the staged new files, and may raise."""
    paths = list(contents)
    finish(paths, account)
    staging = _staging(paths, account)
    stager = _writer(staging, account)
    try:
        for index, path in enumerate(paths):
            writer = _writer(path, account)
            ownership = ownership_after_write(writer, path)
            # The staging directory may be less restrictive than the file's own.
            ownership = ownership._replace(mode=ownership.mode & 0o640)
            if not ownership.is_readable_by(account):
                ownership = Ownership(account.uid, account.gid, 0o600)
            for version, content in (("old", with_account(writer, path, read_bytes)), ("new", contents[path])):
                staged = os.path.join(staging, version, str(index))
                with_account(stager, staged, functools.partial(_stage, content or b"", ownership))
        verify([os.path.join(staging, "new", str(index)) for index in range(len(paths))])
        with_account(stager, staging, functools.partial(_select, "old"))
        for index, path in enumerate(paths):
            link = functools.partial(switch_link, target=_link_target(staging, index))
            with_account(_writer(path, account), path, link)
        with_account(stager, staging, functools.partial(_select, "new"))
    finally:
        finish(paths, account)


def finish(paths: Sequence[str], account: Account) -> None:
    """Turn the links back into regular files with their current contents, and remove the staging directory."""
    staging = _staging(paths, account)
    for index, path in enumerate(paths):
        with_account(_writer(path, account), path, functools.partial(_materialize, _link_target(staging, index)))
    with_account(_writer(staging, account), staging, _remove_staging)


def _writer(path: str, account: Account) -> Account:
    return rights_in(os.path.dirname(path), account)


def _staging(paths: Sequence[str], account: Account) -> str:
    """Return a staging path next to one of the files. Root's links must not point to where the account can write."""
    beside = next((path for path in paths if _writer(path, account) != account), paths[0])
    return os.path.join(os.path.dirname(beside), STAGING)


def _link_target(staging: str, index: int) -> str:
    return os.path.join(staging, "current", str(index))


def _stat(path: TrustedPath) -> list[int]:
    status = os.stat(path)
    return [status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode)]


def _stage(content: bytes, ownership: Ownership, path: TrustedPath) -> None:
    for directory in (parent(parent(path)), parent(path)):
        make_dirs(directory, mode=0o755, uid=os.geteuid(), gid=os.getegid())
        fsync_dir(parent(directory))
    ownership.write(content, path)


def _select(version: str, staging: TrustedPath) -> None:
    switch_link(join(staging, "current"), version)


def _materialize(target: str, path: TrustedPath) -> None:
    if read_link(path) == target:
        Ownership(*_stat(path)).write(read_bytes(path) or b"", path)


def _remove_staging(staging: TrustedPath) -> None:
    if os.path.lexists(staging):
        shutil.rmtree(staging)
        fsync_dir(parent(staging))
