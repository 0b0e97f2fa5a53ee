# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The type of a path that this process may use with its current privileges.

The functions of ``files`` accept no other path, so the type checker rejects a ``str`` that came from a process, a
container, a file of the service account or a module argument. A ``TrustedPath`` has one of these origins:

* a constant of the collection, such as ``paths.STATE_DIR``;
* ``join``, ``parent``, ``with_suffix`` or ``resolve`` of another one;
* ``require_trusted``, for a path that root configured, or ``from_unit``;
* ``as_account.with_account`` or ``as_account.with_rights_for``, for the duration of their callback.

At run time it is a plain ``str``. The type does not survive JSON, so each module checks its arguments again.
"""

from __future__ import annotations

import os
import typing as t

from .errors import HaError
from .trust import exposure

if t.TYPE_CHECKING:
    from .as_account import Account

TrustedPath = t.NewType("TrustedPath", str)


class UntrustedPathError(HaError):
    """Root must not use a path."""


def join(directory: TrustedPath, *names: str) -> TrustedPath:
    """Return a path below a directory. Each name is a single component, so the result cannot be outside of it.

    Root must not use it below a directory that an account can write: the name may be a link.
    """
    for name in names:
        if name == ".." or "/" in name or "\0" in name:
            raise UntrustedPathError(f"{name!r} is not a valid name for a file in {directory}")
    return TrustedPath(os.path.join(directory, *names))


def parent(path: TrustedPath) -> TrustedPath:
    """Return the directory that contains a path."""
    return TrustedPath(os.path.dirname(path))


def with_suffix(path: TrustedPath, suffix: str) -> TrustedPath:
    """Return the path of a sibling whose name has a suffix appended."""
    return join(parent(path), os.path.basename(path) + suffix)


def resolve(path: TrustedPath) -> TrustedPath:
    """Return a path without symbolic links."""
    return TrustedPath(os.path.realpath(path))


def is_within(path: str, directory: str) -> bool:
    """Return whether a path is a directory itself or below it. Only the names are compared."""
    return f"{path}/".startswith(f"{directory.rstrip('/')}/")


def from_unit(path: str) -> TrustedPath:
    """Return the path of a loaded unit file, or a path that one of the collection's units passes to its own service.

    Whoever can change such a path already controls the unit, so there is nothing to check.
    """
    return TrustedPath(path)


def require_trusted(path: str, account: Account | None = None) -> TrustedPath:
    """Return a path that root configured, after checking that the account can neither write nor redirect it.

    Without ``account``, no account but root may be able to. A process that is not root has no privileges to protect, so
    every path passes. The check cannot tell who chose the path: never pass one that an account or a container chose.
    """
    if os.geteuid() == 0:
        if not os.path.isabs(path) or ".." in path.split("/"):
            raise UntrustedPathError(f"Refusing to use {path} as root. Use an absolute path without '..'")
        exposed = exposure(path, account)
        if exposed:
            raise UntrustedPathError(f"Refusing to use {path} as root: {exposed.reason}. Run: {exposed.remedy}")
    return TrustedPath(path)
