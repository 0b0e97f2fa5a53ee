# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out whether a host can have a store directory, and so keeps the block store in archives of its old path."""

from __future__ import annotations

import os

from .._member.store import is_mode_link, nested_name, sibling_path
from .._member.unit_needs import UnitNeeds, changes_permissions, uses_path
from .._system import immutable
from .._system.as_account import Account, with_account
from .._system.files import read_link
from .._system.trusted_path import TrustedPath, is_within, parent


def find_reason_for_link(db_path: str, unit: UnitNeeds, account: Account) -> str:
    """Return why ``db_path`` has to be a link on this host, or an empty string. The node may not be installed yet."""
    own = sibling_path(db_path)
    if any(is_within(path, own) for path in unit.required) or any(
        uses_path(argv, own, account) for argv in unit.commands
    ):
        return f"the unit needs {own}"
    # A rollback replaces the directory beside the running node, whose path would then lead to a read-only mount.
    is_own_mount = any(is_within(path, db_path) for path in unit.writable)
    if is_own_mount and not any(is_within(os.path.dirname(db_path), path) for path in unit.writable):
        return f"the unit may write to {db_path}, but not to its parent"
    for argv in unit.commands:
        if changes_permissions(argv, account):
            # Without its arguments, which may hold secrets.
            return f"{argv[0]}, which the unit runs at each start, would fail at an immutable file"
    if not immutable.may_set():
        return "root may not make a file immutable"
    return with_account(account, db_path, _check_file_system)


def _check_file_system(db_path: TrustedPath) -> str:
    own = sibling_path(db_path)
    if os.path.ismount(own):
        return f"{own} is a mount point"
    if target := next((link for path in (db_path, own) if (link := _find_other_disk(path, db_path))), None):
        return f"the block store is behind your own link to {target}"
    directory = parent(db_path)
    while not os.path.isdir(directory):
        directory = parent(directory)
    return "" if immutable.is_supported(directory) else f"the file system of {directory} has no immutable attribute"


def _find_other_disk(path: str, db_path: str) -> str | None:
    """Return the target of a link that the collection has not made."""
    target, name = read_link(path), os.path.basename(db_path)
    is_own = target is None or target in (name, nested_name(db_path)) or is_mode_link(target)
    return None if is_own else target
