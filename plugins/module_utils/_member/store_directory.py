# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store directory, which keeps the block store in archives of the operator's path.

``tar`` saves a symlink and succeeds, so a store link at ``data`` would leave the operator's backups without blocks.
ev-node opens each database as ``data/<name>``, so the link works one level lower too:

    data/!fence     an immutable file
    data/cluster/   the block store
    data/<name>     a link through the mode, for each entry of the block store

``unsafe-clean`` deletes the entries of ``data`` in sorted order, and stops at its first error. The immutable file makes
that the first entry, even for root.

Both conversions start from or end at the layout of ``store``, run beside the node, and resume after an interruption.
No ``data.store`` remains, because a job that saves only that path has to fail instead of saving a link.
"""

from __future__ import annotations

import os
import typing as t

from .._system import immutable
from .._system.as_account import with_account
from .._system.files import FileError, fsync_dir, make_dirs, read_link, remove_files, switch_link, write_atomic
from .._system.trusted_path import TrustedPath, join, with_suffix
from .store import (
    NESTED,
    SENTINEL,
    Store,
    StoreError,
    ensure_member_path,
    exchange,
    is_nested,
    is_store_directory,
    list_databases,
    list_unlinked,
    member_path,
    member_target,
    nested_name,
    sibling_path,
    store_error,
)

_T = t.TypeVar("_T")
_SPARE_SUFFIX, _ASIDE_SUFFIX = ".fence", ".replaced-"
_EXPLANATION = (
    b"evnode.sequencer_ha has made this file immutable, so that unsafe-clean cannot delete the block store.\n"
    b"A rollback removes it. Before you wipe this host, clear the attribute with chattr -i.\n"
)


def is_complete(store: Store) -> bool:
    """Return whether ``install`` has nothing to do."""

    def is_current(db: TrustedPath) -> bool:
        leftovers = (sibling_path(db), with_suffix(db, _SPARE_SUFFIX))
        if not is_nested(db) or any(map(os.path.islink, leftovers)) or not immutable.is_set(join(db, SENTINEL)):
            return False
        return not list_unlinked(db) and not (_is_open(store) and _list_strays(db))

    return _as_owner(store, is_current)


def has_databases(store: Store) -> bool:
    """Return whether the block store has entries. Only their names tell which links the directory needs."""
    return _as_owner(store, lambda db: bool(list_databases(db)))


def install(store: Store) -> None:
    """Turn a store link into a store directory, or complete one. Nothing may use ``sibling_path`` any more."""
    if not is_store_directory(store.db_path):
        _remove_spare(store)
        _as_owner(store, lambda db: _build_spare(store, db))
        try:
            _protect(store, f"{store.db_path}{_SPARE_SUFFIX}", is_immutable=True)
            _as_owner(store, lambda db: exchange(db, with_suffix(db, _SPARE_SUFFIX)))
        except StoreError:
            _remove_spare(store)
            raise
    _remove_spare(store)
    _as_owner(store, _write_sentinel)
    _protect(store, store.db_path, is_immutable=True)
    _as_owner(store, _move_store_in)
    ensure_member_path(store.db_path, store.owner)
    _as_owner(store, lambda db: remove_files(filter(os.path.islink, [TrustedPath(sibling_path(db))])))
    if _is_open(store):
        _as_owner(store, lambda db: _take_in_strays(store, db))
    _as_owner(store, lambda db: _link_databases(store, db))


def remove(store: Store) -> None:
    """Turn a store directory into a store link."""
    if is_store_directory(store.db_path):
        _as_owner(store, _write_sentinel)  # it marks the directory once the member's path has changed
        _as_owner(store, lambda db: _take_in_strays(store, db))
        _as_owner(store, _move_store_out)
        _remove_spare(store)
        _as_owner(store, lambda db: _swap_in_link(store, db))
    _remove_spare(store)


def _build_spare(store: Store, db: TrustedPath) -> None:
    spare = with_suffix(db, _SPARE_SUFFIX)
    make_dirs(spare, mode=os.stat(sibling_path(db)).st_mode & 0o777, uid=os.geteuid(), gid=os.getegid())
    _write_sentinel(spare)
    # This link leads nowhere yet. It is right for the place that it takes from the store.
    switch_link(join(spare, NESTED), nested_name(db))
    for name in list_databases(db):
        switch_link(join(spare, name), join(store.target, name))


def _write_sentinel(directory: TrustedPath) -> None:
    if not os.path.lexists(join(directory, SENTINEL)):
        write_atomic(join(directory, SENTINEL), _EXPLANATION, mode=0o644)


def _link_databases(store: Store, db: TrustedPath) -> None:
    """Whatever has taken the place of a link, such as an unpacked old backup, moves out of the directory."""
    for name in list_unlinked(db):
        link, aside = join(db, name), with_suffix(db, f"{_ASIDE_SUFFIX}{name}")
        if os.path.lexists(link) and not os.path.islink(link):
            if os.path.lexists(aside) and not os.path.islink(aside):
                raise FileError(f"{link} is not the store link, and {aside} is in its way")
            switch_link(aside, join(store.target, name))
            exchange(link, aside)
        else:
            switch_link(link, join(store.target, name))


def _move_store_in(db: TrustedPath) -> None:
    if not is_nested(db):
        exchange(join(db, NESTED), TrustedPath(sibling_path(db)))
        fsync_dir(TrustedPath(os.path.dirname(db)))


def _move_store_out(db: TrustedPath) -> None:
    if is_nested(db):
        own = TrustedPath(sibling_path(db))
        if not os.path.isabs(read_link(join(db, NESTED)) or "/"):
            raise FileError(f"{join(db, NESTED)} is a relative link, which would break if it were moved")
        switch_link(own, nested_name(db))
        switch_link(TrustedPath(member_path(db)), os.path.basename(own))
        exchange(own, join(db, NESTED))
        fsync_dir(db)


def _swap_in_link(store: Store, db: TrustedPath) -> None:
    spare = with_suffix(db, _SPARE_SUFFIX)
    switch_link(spare, store.target)
    exchange(db, spare)


def _take_in_strays(store: Store, db: TrustedPath) -> None:
    """Move into the block store what a single sequencer has created beside the links."""
    for name in _list_strays(db):
        inside = join(TrustedPath(member_target(db)), name)
        if os.path.lexists(inside) and not os.path.islink(inside):
            raise FileError(f"{join(db, name)} and {inside} both exist")
        switch_link(inside, join(store.target, name))
        exchange(join(db, name), inside)


def _remove_spare(store: Store) -> None:
    """Remove the link or the directory that has left the operator's path, or has never got there."""
    spare = f"{store.db_path}{_SPARE_SUFFIX}"

    def remove_links(db: TrustedPath) -> None:
        path = with_suffix(db, _SPARE_SUFFIX)
        if os.path.isdir(path) and not os.path.islink(path):
            entries = [join(path, name) for name in os.listdir(path)]
            remove_files(entry for entry in entries if os.path.islink(entry) or not os.path.isdir(entry))
            os.rmdir(path)
        else:
            remove_files([path])

    if not os.path.islink(spare) and _as_owner(store, lambda _db: immutable.is_set(TrustedPath(f"{spare}/{SENTINEL}"))):
        _protect(store, spare, is_immutable=False)
    _as_owner(store, remove_links)


def _list_strays(db: TrustedPath) -> list[str]:
    names = set(os.listdir(db)) - {NESTED, SENTINEL}
    return sorted(name for name in names if not os.path.islink(join(db, name)))


def _is_open(store: Store) -> bool:
    return os.path.isdir(store.target)


def _protect(store: Store, directory: str, *, is_immutable: bool) -> None:
    path = f"{directory}/{SENTINEL}"
    try:
        immutable.change(store.owner, path, is_immutable=is_immutable)
    except (OSError, FileError) as exc:
        reason = f"the immutable attribute of {path} cannot be changed: {exc}"
        raise StoreError(reason, "let root run chattr on that file system") from exc


def _as_owner(store: Store, action: t.Callable[[TrustedPath], _T]) -> _T:
    try:
        return with_account(store.owner, store.db_path, action)
    except OSError as exc:
        raise store_error(f"rearrange {store.db_path}", os.path.dirname(store.db_path), exc) from exc
    except FileError as exc:
        raise StoreError(exc.message, f"fix this error in {os.path.dirname(store.db_path)}") from exc
