# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a directory may be given to the account of a new unit.

The old process chooses the directory, on its command line. The new account runs the same binary, so it must get only
what the old process could already read and change.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Sequence

from .._facts.origin import Mount, Origin
from .._system import tree
from .._system.as_account import Account, is_system_dir
from .._system.trust import user_name
from .._system.trusted_path import is_within
from .read import bypasses_permissions, rights_of
from .record import AdoptError, OwnData


def require_own_data(origin: Origin, path: str) -> OwnData:
    """Return a directory of this host; raise AdoptError unless the process can read and change everything in it."""
    if origin.container:
        if not _is_mounted_writable(path, origin.container.mounts):
            raise AdoptError(
                f"{path} cannot be adopted, because container {origin.container.name} has it, or a directory in it, "
                "mounted read-only. Check the data directory on its command line, and its volumes"
            )
        if is_system_dir(path) and os.lstat(path).st_uid == 0:
            raise AdoptError(f"{path} cannot be adopted, because it is a system directory. Use a dedicated volume")
    account = rights_of(origin.process.pid)
    if not bypasses_permissions(origin.process.pid):
        for entry in tree.walk(path):
            if not _has_access(account, entry.status):
                raise AdoptError(
                    f"{path} cannot be adopted: {entry.path} is owned by {user_name(entry.status.st_uid)}, and the "
                    f"process runs as {user_name(account.uid)}, who cannot read or change it. If it belongs to the "
                    "data, change its owner with chown -R; the process can keep running. Otherwise move it away"
                )
    return OwnData(path)


def _is_mounted_writable(path: str, mounts: Sequence[Mount]) -> bool:
    """Return whether a writable mount contains the directory, without a read-only mount over any directory in it."""
    for mount in mounts:
        if mount.writable and is_within(path, mount.source):
            inside = os.path.normpath(os.path.join(mount.destination, os.path.relpath(path, mount.source)))
            if not any(
                not other.writable
                and is_within(other.destination, mount.destination)
                and (is_within(other.destination, inside) or is_within(inside, other.destination))
                and is_within(other.source, mount.source)
                and os.path.isdir(other.source)
                for other in mounts
            ):
                return True
    return False


def _has_access(account: Account, status: os.stat_result) -> bool:
    """Return whether the account can read a file, or replace the entries of a directory."""
    if status.st_uid == account.uid:
        return True
    granted = status.st_mode >> 3 if status.st_gid in (account.gid, *account.groups) else status.st_mode
    if stat.S_ISDIR(status.st_mode):
        return granted & stat.S_IRWXO == stat.S_IRWXO and not status.st_mode & stat.S_ISVTX
    return bool(granted & stat.S_IROTH)
