# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verify a backup before a restore, and read its manifest, configuration and secrets.

A backup has been through the operator's storage, so nothing in it is trusted: sizes are bounded, and a name in the
checksum file is only compared with the directory's own listing, never opened.
"""

from __future__ import annotations

import hashlib
import io
import os
import re
import shlex
import stat
import typing as t

from .._member.secret_files import MAX_FILE_BYTES
from .._system.files import read_bytes
from .._system.trusted_path import TrustedPath, join, require_trusted
from .manifest import CHECKSUMS, DATA, MANIFEST, MAX_VAULT_BYTES, SOFTWARE, VAULT, BackupError, checksum, file_names

_MAX_CHECKSUMS_SIZE = 128 << 20  # a million files
_MAX_SMALL_FILES = 64
_LINE = re.compile(rb"([0-9a-f]{64})  (.+)\n?")


class Contents(t.NamedTuple):
    """``id`` identifies the backup. ``files`` has everything but chain data and software, by relative path."""

    id: str
    files: dict[str, bytes]


def is_backup(path: str) -> bool:
    """Return whether a directory is a backup, or a part of one."""
    return any(os.path.lexists(os.path.join(path, name)) for name in (MANIFEST, CHECKSUMS, DATA[0]))


def open_backup(path: str) -> TrustedPath:
    """Return the path of a backup that no account but root can change. Its files keep the owners of the old host."""
    backup = require_trusted(path)
    if stat.S_IMODE(os.stat(backup).st_mode) & 0o077:
        raise BackupError(
            f"Accounts other than root can enter the backup {path}. If it is on a share with fixed modes, use a "
            f"local copy. Otherwise run: chmod 700 {shlex.quote(path)}"
        )
    return backup


def read_contents(backup: TrustedPath) -> Contents:
    """Check that the backup has the listed files and no other chain data, and return the small ones, verified."""
    backup_id, checksums = _read_checksums(backup)
    names = [name for name in checksums if not _is_data(name)]
    if len(names) > _MAX_SMALL_FILES:
        raise _damaged(backup, f"it has more than {_MAX_SMALL_FILES} files outside the chain data")

    def is_used(path: str) -> bool:
        return _is_data(path) or any(f"{name}/".startswith(f"{path}/") for name in names)

    present = set(file_names(backup, only=is_used))
    if missing := sorted({MANIFEST, *checksums} - present):
        raise _damaged(backup, f"{missing[0]!r} is missing")
    if unlisted := sorted(present - checksums.keys()):
        raise BackupError(
            f"The backup {backup} has an extra file: {unlisted[0]!r} is not listed in {CHECKSUMS}. Remove that file "
            "if a copy tool added it, or fetch the backup into an empty directory"
        )
    if not any(name.startswith(f"{DATA[0]}/") for name in checksums):
        raise _damaged(backup, "it has no block store")
    files = {}
    for name in names:
        max_bytes = MAX_VAULT_BYTES if name == VAULT else MAX_FILE_BYTES
        files[name] = read_bytes(join(backup, *name.split("/")), max_bytes=max_bytes) or b""
        if hashlib.sha256(files[name]).hexdigest() != checksums[name]:
            raise _damaged(backup, f"{name!r} has the wrong checksum")
    return Contents(backup_id, files)


def verify_data(backup: TrustedPath, file_count: int) -> None:
    """Compare the chain data and the software with their checksums. ``file_count`` is the manifest's."""
    checksums = _read_checksums(backup)[1]
    if len(checksums) != file_count:
        raise _damaged(backup, f"it has {len(checksums)} files instead of {file_count}")
    for name in file_names(backup, only=_is_data):
        if checksum(backup, name) != checksums.get(name):
            raise _damaged(backup, f"{name!r} has the wrong checksum")


def _is_data(name: str) -> bool:
    return name.partition("/")[0] in (*DATA, SOFTWARE)


def _read_checksums(backup: TrustedPath) -> tuple[str, dict[str, str]]:
    content = read_bytes(join(backup, CHECKSUMS), max_bytes=_MAX_CHECKSUMS_SIZE, follow_link=False)
    if not content:
        raise _damaged(backup, f"{CHECKSUMS} is missing or empty")
    checksums = {}
    for line in io.BytesIO(content):
        match = _LINE.fullmatch(line)
        if not match:
            raise _damaged(backup, f"{CHECKSUMS} has an invalid line")
        checksums[os.fsdecode(match[2])] = match[1].decode()
    return hashlib.sha256(content).hexdigest(), checksums


def _damaged(backup: str, reason: str) -> BackupError:
    return BackupError(f"The backup {backup} is damaged or incomplete: {reason}. Fetch it again, or use another backup")
