# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the ev-node version of a binary, and compare it with the tested versions."""

from __future__ import annotations

import contextlib
import mmap
import re
import typing as t

from .._system.as_account import Account, with_account
from .._system.as_user import AsUserError, UserRunner, run_as, temporary_home
from .._system.errors import HaError
from .._system.files import open_regular
from .._system.trusted_path import TrustedPath

OLDEST_TESTED, NEWEST_TESTED = "1.1.1", "1.2.3"
TESTED = f"ev-node {OLDEST_TESTED} to {NEWEST_TESTED}"

# A semantic version. The tag of a Go submodule has a directory in front: apps/evm/v1.2.3.
_VERSION = re.compile(r"(?:[\w-]+/)*v?(\d{1,4})\.(\d{1,4})\.(\d{1,4})(-[\w.-]+)?(?:\+[\w.-]+)?", re.ASCII)
# What git describe appends to the last tag. Unlike a pre-release, such a build is not older than that tag.
_AFTER_TAG = re.compile(r"(-\d+-g[0-9a-f]+)?(-dirty)?")
_STAMP = re.compile(r"^evolve version:[ \t]+(\S{1,80})$", re.MULTILINE)
# Go's build information, as ``go version -m`` prints it. A line with "=>" follows if go.mod replaces the module.
_DEPENDENCY = re.compile(rb"\ndep\tgithub\.com/evstack/ev-node(?:/v\d+)?\t([\w.+-]{1,80})(?:\t[^\n]{0,80})?\n(=>)?")


def read(binary: str, user: str, account: Account, run: UserRunner = run_as) -> str | None:
    """Return the ev-node version of a binary, None if it is unknown. The binary is read and run as the given account.

    Go's build information comes first: ev-node's Dockerfiles do not stamp a version, and an application may stamp its
    own. If go.mod replaces the module, as ev-node's own applications do, the version there is only a lower bound.
    """
    required, is_replaced = None, False
    with contextlib.suppress(HaError, OSError):
        required, is_replaced = with_account(account, binary, _read_dependency)
    if required and not is_replaced:
        return str(required)
    return _read_stamp(binary, user, run) or (required if required and is_newer(required) else None)


def is_newer(version: str) -> bool:
    """Return whether a version is newer than the tested ones; False if it is not a valid version."""
    return _VERSION.fullmatch(version) is not None and _sort_key(version) > _sort_key(NEWEST_TESTED)


def is_older(version: str) -> bool:
    """Return whether a version is older than the tested ones; False if it is not a valid version."""
    return _VERSION.fullmatch(version) is not None and _sort_key(version) < _sort_key(OLDEST_TESTED)


def _sort_key(version: str) -> tuple[int, ...]:
    major, minor, patch, suffix = _VERSION.findall(version)[0]
    is_release = _AFTER_TAG.fullmatch(suffix) is not None
    return int(major), int(minor), int(patch), is_release


def _is_version(text: str) -> bool:
    # Go gives v0.0.0-<time>-<commit> to a module without a known tag.
    return _VERSION.fullmatch(text) is not None and _sort_key(text)[:3] != (0, 0, 0)


def _read_dependency(binary: TrustedPath) -> list[t.Any]:
    """Return the version of ev-node that the binary's go.mod requires, and whether it replaces that module."""
    # mmap raises ValueError for an empty file.
    with open_regular(binary) as file, contextlib.suppress(ValueError):
        match = _DEPENDENCY.search(mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ))
        if match and _is_version(match[1].decode()):
            return [match[1].decode(), bool(match[2])]
    return [None, False]


def _read_stamp(binary: str, user: str, run: UserRunner) -> str | None:
    try:
        with temporary_home(user) as home:
            match = _STAMP.search(run([binary, "version"], user, home=home, timeout=10).stdout)
    except (AsUserError, OSError):
        return None
    return match[1] if match and _is_version(match[1]) else None
