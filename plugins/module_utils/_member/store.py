# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store link, which makes the block store reachable only through the cluster's configuration.

The operator's configuration has the store at a path such as ``data``. On a member, that path leads through the mode
link. In mode ``single`` it resolves to the store. In the other modes it points below /dev/null, where no process can
create a directory. So the rename that commits a handover cuts off every old command line, unit, container and
evnode.yaml from the store at once, whichever key they have.

This module makes ``data`` itself that link, and moves the store to ``data.store``. Where it can, ``store_directory``
then makes ``data`` a directory again. The cluster's configuration uses ``data.member``, a symlink to the store in
every layout.

The store and the link are swapped by renames while the node is running, as the node's account. After every step both
paths resolve to the store, and a call resumes where an earlier one was interrupted.
"""

from __future__ import annotations

import ctypes
import errno
import os
import typing as t
from collections.abc import Collection

from .._system.as_account import Account, with_account
from .._system.errors import HaError
from .._system.files import FileError, fsync_dir, make_dirs, read_link, remove_files, switch_link
from .._system.trusted_path import TrustedPath, join, parent, with_suffix
from .mode import MODES

_SUFFIX, _MEMBER_SUFFIX, _SPARE_SUFFIX = ".store", ".member", ".new"
NESTED, SENTINEL = "cluster", "!fence"
"""In a store directory: the block store, and the immutable file that sorts before it."""
_ENTRY = "store"
_NOWHERE = "/dev/null/only-the-configuration-of-the-cluster-finds-the-store"
_AT_FDCWD, _RENAME_EXCHANGE = -100, 2
EXCHANGE_UNSUPPORTED = (errno.EINVAL, errno.ENOSYS, errno.EOPNOTSUPP)
"""The errors of ``exchange`` if the file system, the kernel or the C library has no RENAME_EXCHANGE."""


class StoreError(HaError):
    """The store link cannot be installed or removed: ``reason`` is the cause, ``remedy`` what the operator can do."""

    def __init__(self, reason: str, remedy: str) -> None:
        super().__init__(f"{reason}; {remedy}")
        self.reason, self.remedy = reason, remedy


def exchange_remedy(directory: str) -> str:
    """Return what to do if a directory's file system has no RENAME_EXCHANGE."""
    return f"upgrade to OpenZFS 2.2 or later if {directory} is on ZFS, or move it to ext4, XFS or Btrfs"


def store_error(action: str, directory: str, exc: OSError) -> StoreError:
    """Return the error for a failed change in a directory, with its remedy."""
    if exc.errno in EXCHANGE_UNSUPPORTED:
        return StoreError(
            f"the file system of {directory} does not support RENAME_EXCHANGE", exchange_remedy(directory)
        )
    is_denied = exc.errno in (errno.EACCES, errno.EPERM)
    remedy = f"let the node's account write to {directory}" if is_denied else f"fix this error in {directory}"
    return StoreError(f"cannot {action}: {exc.strerror}", remedy)


def member_path(db_path: str) -> str:
    """Return the path of the block store in a member's configuration."""
    return f"{db_path}{_MEMBER_SUFFIX}"


def sibling_path(db_path: str) -> str:
    """Return the path of the block store while ``db_path`` is a link."""
    return f"{db_path}{_SUFFIX}"


def operator_path(path: str) -> str:
    """Return the path of the block store in the operator's configuration, given that or a member's."""
    stem, suffix = os.path.splitext(path)
    return stem if suffix in (_SUFFIX, _MEMBER_SUFFIX) else path


def yaml_copy_path(home: str) -> str:
    """Return where a member keeps a copy of its evnode.yaml, which is a link, for backups of the node's home."""
    return f"{home}/config/evnode.yaml.backup"


def is_mode_link(target: str) -> bool:
    """Return whether the target of a symlink is that of a store link."""
    return target.endswith(f"/current/{_ENTRY}")


def nested_name(db_path: str) -> str:
    """Return the path of a nested block store, as a link beside ``db_path`` has it."""
    return f"{os.path.basename(db_path)}/{NESTED}"


def is_store_directory(db_path: str) -> bool:
    """Return whether ``db_path`` is a directory of store links, also one that is not finished."""
    has_store = read_link(member_path(db_path)) == nested_name(db_path)
    return not os.path.islink(db_path) and (has_store or os.path.lexists(f"{db_path}/{SENTINEL}"))


def is_nested(db_path: str) -> bool:
    """Return whether the block store is inside a store directory."""
    return is_store_directory(db_path) and read_link(f"{db_path}/{NESTED}") != nested_name(db_path)


def locate(db_path: str) -> str:
    """Return the path of the block store's actual directory on this host."""
    if is_nested(db_path):
        return f"{db_path}/{NESTED}"
    own = sibling_path(db_path)
    # It is a link to the operator's path before the swap, and may be the operator's own link afterwards.
    is_moved = not os.path.islink(own) or is_mode_link(read_link(db_path) or "")
    return own if os.path.isdir(own) and is_moved else db_path


def member_target(db_path: str) -> str:
    """Return where ``member_path`` has to point. That may be a link, or be missing during a rebuild."""
    own = sibling_path(db_path)
    is_beside = os.path.lexists(own) or is_mode_link(read_link(db_path) or "")
    return own if is_beside and not is_nested(db_path) else locate(db_path)


def list_databases(db_path: str) -> list[str]:
    """Return the entries of the block store. Hidden ones are the collection's own, such as a checkpoint."""
    path = member_target(db_path)
    names = os.listdir(path) if os.path.isdir(path) else []
    return sorted(name for name in names if not name.startswith(".") and name not in (NESTED, SENTINEL))


def list_unlinked(db_path: str) -> list[str]:
    """Return the databases whose link is missing or replaced. At ``db_path``, a node would open other blocks."""

    def is_linked(name: str) -> bool:
        directory, last = os.path.split(read_link(f"{db_path}/{name}") or "")
        return last == name and is_mode_link(directory)

    return [name for name in list_databases(db_path) if not is_linked(name)] if is_store_directory(db_path) else []


def has_member_path(db_path: str) -> bool:
    """Return whether ``member_path`` points to the block store."""
    return read_link(member_path(db_path)) == _relative(member_target(db_path), db_path)


def ensure_member_path(db_path: str, owner: Account) -> None:
    """Point ``member_path`` to the block store, unless its parent directory does not exist yet."""

    def point(path: TrustedPath) -> None:
        target = _relative(member_target(db_path), db_path)
        if os.path.lexists(path):
            switch_link(path, target)
        elif os.path.isdir(parent(path)):
            os.symlink(target, path)
            fsync_dir(parent(path))

    try:
        with_account(owner, member_path(db_path), point)
    except FileError as exc:
        raise StoreError(exc.message, "move it away, or let the node's account replace it") from exc
    except OSError as exc:
        raise store_error(f"create {member_path(db_path)}", os.path.dirname(db_path), exc) from exc


def _relative(path: str, db_path: str) -> str:
    return os.path.relpath(path, os.path.dirname(db_path))


class _Paths(t.NamedTuple):
    """The paths of a store, in a process that has the privileges of its owner."""

    db: TrustedPath

    @property
    def own(self) -> TrustedPath:
        return with_suffix(self.db, _SUFFIX)

    @property
    def member(self) -> TrustedPath:
        return with_suffix(self.db, _MEMBER_SUFFIX)

    @property
    def spare(self) -> TrustedPath:
        return with_suffix(self.own, _SPARE_SUFFIX)


class Store(t.NamedTuple):
    """A node's block store. ``db_path``: its path in the operator's configuration. ``config_dir``: the modes."""

    db_path: str
    config_dir: TrustedPath
    owner: Account

    @property
    def own(self) -> str:
        return sibling_path(self.db_path)

    @property
    def _spare(self) -> str:
        return f"{self.own}{_SPARE_SUFFIX}"

    @property
    def target(self) -> TrustedPath:
        """The path that resolves to the store only in the open modes."""
        return join(self.config_dir, "current", _ENTRY)

    def is_linked(self) -> bool:
        """Return whether the store link is fully installed."""
        is_link = read_link(self.db_path) == self.target and not os.path.lexists(self._spare)
        return is_link or is_store_directory(self.db_path)

    def link_problem(self) -> str:
        """Return a known reason why the store and the link cannot be swapped on this host, or an empty string."""
        if os.path.ismount(self.db_path):
            return f"{self.db_path} is a mount point, which cannot be renamed"
        return ""

    def link(self, open_in: Collection[str] = ()) -> None:
        """Replace the store's directory with the store link.

        The link resolves to the store in mode ``single``, and in the modes in ``open_in``: a running node was started
        with the operator's path, and keeps opening files through it.
        """
        if read_link(self.db_path) != self.target and not is_store_directory(self.db_path):
            self._as_owner(self._add_sibling)
            ensure_member_path(self.db_path, self.owner)
            self._point_links(MODES, self._spare)
            self._as_owner(self._swap_in_link)
        if os.path.lexists(self._spare):
            self._as_owner(self._finish_first_half)
            self._point_links(MODES, self.own)
            self._as_owner(self._finish_second_half)
        self.close(open_in)

    def relink(self) -> None:
        """Repair the store link in a home that was restored without the modes. No node may use the operator's path."""
        if is_store_directory(self.db_path):
            self.close()
        elif locate(self.db_path) == self.own and not os.path.lexists(self._spare):
            self.close()
            self._as_owner(lambda paths: switch_link(paths.db, self.target))

    def _add_sibling(self, paths: _Paths) -> None:
        if not os.path.lexists(paths.own):
            switch_link(paths.own, os.path.basename(self.db_path))

    def _swap_in_link(self, paths: _Paths) -> None:
        self._remove_spare(paths)
        os.symlink(self.target, paths.spare)
        try:
            exchange(paths.db, paths.spare)
        except OSError:
            self._remove_spare(paths)
            raise

    def _finish_first_half(self, paths: _Paths) -> None:
        if not self._is_spare_left():
            switch_link(paths.own, os.path.basename(self._spare))

    def _finish_second_half(self, paths: _Paths) -> None:
        if not self._is_spare_left():
            exchange(paths.own, paths.spare)
        self._remove_spare(paths)

    def _is_spare_left(self) -> bool:
        """Return whether the spare path is a leftover link of this module, as opposed to the store."""
        return read_link(self._spare) in (self.target, os.path.basename(self._spare))

    def _remove_spare(self, paths: _Paths) -> None:
        if self._is_spare_left():
            remove_files([paths.spare])

    def close(self, open_in: Collection[str] = ()) -> None:
        """Make the store link resolve to the store only in mode ``single`` and in the modes in ``open_in``."""
        ensure_member_path(self.db_path, self.owner)
        self._point_links([mode for mode in MODES if mode == "single" or mode in open_in], member_path(self.db_path))
        self._point_links([mode for mode in MODES if mode != "single" and mode not in open_in], _NOWHERE)

    def open_modes(self) -> list[str]:
        """Return the modes in which the store link resolves to the store."""
        return [mode for mode in MODES if read_link(self._entry(mode)) in (self.own, member_path(self.db_path))]

    def unlink(self) -> None:
        """Move the store back in place of the link. No node may use ``member_path``, and it must not be nested."""
        if read_link(self.db_path) == self.target:
            self.link(self.open_modes())  # finish an interrupted installation first
            self._as_owner(lambda paths: exchange(paths.db, paths.own))
        self._as_owner(lambda paths: remove_files(filter(os.path.islink, (paths.member, paths.own))))
        remove_files([self._entry(mode) for mode in MODES])

    def _entry(self, mode: str) -> TrustedPath:
        return join(self.config_dir, mode, _ENTRY)

    def _point_links(self, modes: Collection[str], path: str) -> None:
        for mode in modes:
            # Also for a mode that is configured later: a joiner may become the single sequencer.
            make_dirs(parent(self._entry(mode)), mode=0o755)
            if read_link(self._entry(mode)) != path:
                switch_link(self._entry(mode), path)

    def _as_owner(self, action: t.Callable[[_Paths], t.Any]) -> None:
        try:
            with_account(self.owner, self.db_path, lambda db: action(_Paths(db)))
        except OSError as exc:
            raise store_error(f"exchange {self.db_path} with a symlink", os.path.dirname(self.db_path), exc) from exc


def exchange(first: TrustedPath, second: TrustedPath) -> None:
    """Swap two paths atomically and durably. Raise OSError if that is not possible."""
    rename = getattr(ctypes.CDLL(None, use_errno=True), "renameat2", None)
    if rename is None:
        raise OSError(errno.ENOSYS, "the C library of this host has no renameat2")
    if rename(_AT_FDCWD, os.fsencode(first), _AT_FDCWD, os.fsencode(second), _RENAME_EXCHANGE) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), first)
    fsync_dir(parent(first))
