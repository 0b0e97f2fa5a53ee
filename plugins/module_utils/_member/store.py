# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store link, which makes the block store reachable only through the cluster's configuration.

The operator's configuration has the store at a path such as ``data``. On a member, that path is a symlink through the
mode link. In mode ``single`` it resolves to the store. In the other modes it points below /dev/null, where no process
can create a directory. The store itself is next to it, as ``data.store``, and the cluster's configuration uses that
path. So the rename that commits a handover cuts off every old command line, unit, container and evnode.yaml from the
store at once, whichever key they have.

The store and the link are swapped by renames while the node is running, as the node's account. After every step both
paths resolve to the store, and a call resumes where an earlier one was interrupted.

Other layouts are worse. ``unsafe-clean`` would empty a ``data`` directory of links, the immutable attribute is not
available everywhere, and a tool that manages ``config`` would delete a store inside it on all members at once.
"""

from __future__ import annotations

import ctypes
import errno
import os
import typing as t

from .._system.as_account import Account, with_account
from .._system.errors import HaError
from .._system.files import fsync_dir, make_dirs, read_link, remove_files, switch_link
from .._system.trusted_path import TrustedPath, join, parent, with_suffix
from .mode import MODES

if t.TYPE_CHECKING:
    from collections.abc import Collection

_SUFFIX, _SPARE_SUFFIX = ".store", ".new"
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


def _store_error(action: str, directory: str, exc: OSError) -> StoreError:
    if exc.errno in EXCHANGE_UNSUPPORTED:
        return StoreError(
            f"the file system of {directory} does not support RENAME_EXCHANGE", exchange_remedy(directory)
        )
    is_denied = exc.errno in (errno.EACCES, errno.EPERM)
    remedy = f"let the node's account write to {directory}" if is_denied else f"fix this error in {directory}"
    return StoreError(f"cannot {action}: {exc.strerror}", remedy)


def member_path(db_path: str) -> str:
    """Return the path of the block store in a member's configuration."""
    return f"{db_path}{_SUFFIX}"


def operator_path(path: str) -> str:
    """Return the path of the block store in the operator's configuration, given either path."""
    return path[: -len(_SUFFIX)] if path.endswith(_SUFFIX) else path


def yaml_copy_path(home: str) -> str:
    """Return where a member keeps a copy of its evnode.yaml, which is a link, for backups of the node's home."""
    return f"{home}/config/evnode.yaml.backup"


def locate(db_path: str) -> str:
    """Return the path of the block store's actual directory on this host."""
    own = member_path(db_path)
    return own if os.path.isdir(own) and not os.path.islink(own) else db_path


def ensure_member_path(db_path: str, owner: Account) -> None:
    """Create the member's path of the block store as a symlink to the operator's, unless it exists."""

    def make(own: TrustedPath) -> None:
        if not os.path.lexists(own) and os.path.isdir(os.path.dirname(own)):
            os.symlink(os.path.basename(db_path), own)
            fsync_dir(parent(own))

    try:
        with_account(owner, member_path(db_path), make)
    except OSError as exc:
        raise _store_error(f"create {member_path(db_path)}", os.path.dirname(db_path), exc) from exc


class _Paths(t.NamedTuple):
    """The paths of a store, in a process that has the privileges of its owner."""

    db: TrustedPath

    @property
    def own(self) -> TrustedPath:
        return with_suffix(self.db, _SUFFIX)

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
        return member_path(self.db_path)

    @property
    def _spare(self) -> str:
        return f"{self.own}{_SPARE_SUFFIX}"

    @property
    def _target(self) -> TrustedPath:
        return join(self.config_dir, "current", _ENTRY)

    def is_linked(self) -> bool:
        """Return whether the store link is fully installed."""
        return read_link(self.db_path) == self._target and not os.path.lexists(self._spare)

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
        if read_link(self.db_path) != self._target:
            self._point_links(MODES, self._spare)
            self._as_owner(self._swap_in_link)
        if os.path.lexists(self._spare):
            self._as_owner(self._finish_first_half)
            self._point_links(MODES, self.own)
            self._as_owner(self._finish_second_half)
        self.close(open_in)

    def relink(self) -> None:
        """Repair the store link in a home that was restored without the modes. No node may use the operator's path."""
        if locate(self.db_path) == self.own and not os.path.lexists(self._spare):
            self.close()
            self._as_owner(lambda paths: switch_link(paths.db, self._target))

    def _swap_in_link(self, paths: _Paths) -> None:
        self._remove_spare(paths)
        os.symlink(self._target, paths.spare)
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
        return read_link(self._spare) in (self._target, os.path.basename(self._spare))

    def _remove_spare(self, paths: _Paths) -> None:
        if self._is_spare_left():
            remove_files([paths.spare])

    def close(self, open_in: Collection[str] = ()) -> None:
        """Make the store link resolve to the store only in mode ``single`` and in the modes in ``open_in``."""
        self._point_links([mode for mode in MODES if mode == "single" or mode in open_in], self.own)
        self._point_links([mode for mode in MODES if mode != "single" and mode not in open_in], _NOWHERE)

    def open_modes(self) -> list[str]:
        """Return the modes in which the store link resolves to the store."""
        return [mode for mode in MODES if read_link(self._entry(mode)) == self.own]

    def unlink(self) -> None:
        """Move the store back in place of the link. No node may be using the member's path of the store."""
        if read_link(self.db_path) == self._target:
            self.link(self.open_modes())  # finish an interrupted installation first
            self._as_owner(lambda paths: exchange(paths.db, paths.own))
        self._as_owner(lambda paths: remove_files([paths.own]) if os.path.islink(paths.own) else None)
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
            raise _store_error(f"exchange {self.db_path} with a symlink", os.path.dirname(self.db_path), exc) from exc


def exchange(first: TrustedPath, second: TrustedPath) -> None:
    """Swap two paths atomically and durably. Raise OSError if that is not possible."""
    rename = getattr(ctypes.CDLL(None, use_errno=True), "renameat2", None)
    if rename is None:
        raise OSError(errno.ENOSYS, "the C library of this host has no renameat2")
    if rename(_AT_FDCWD, os.fsencode(first), _AT_FDCWD, os.fsencode(second), _RENAME_EXCHANGE) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), first)
    fsync_dir(parent(first))
