# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write or remove one secret file. Its content exists only in memory and in that file."""

from __future__ import annotations

import base64
import binascii
import os
import stat
import typing as t

from .._system.as_account import Account, as_account
from .._system.errors import HaError
from .._system.files import (
    FileError,
    find_temp_files,
    make_dirs,
    needs_write,
    read_bytes,
    remove_files,
    remove_temp_files,
    write_atomic,
)
from .._system.trusted_path import TrustedPath, parent

# Also applies to configuration files, and a genesis contains the initial state of its chain.
MAX_FILE_BYTES = 4 << 20


class SecretError(HaError):
    """A secret file cannot be written or removed."""


class Secret(t.NamedTuple):
    """The content, path and owner of a secret file. The modes are numbers such as 0o600.

    ``if_held``: what to do with an existing file that has this content: ``replace``, ``keep_closed`` or ``keep``.
    ``keep_time``: preserve the file's modification time when its content changes.
    """

    path: TrustedPath
    content: bytes
    owner: Account
    mode: int = 0o600
    parents_mode: int | None = None
    if_held: str = "replace"
    keep_time: bool = False


class Change(t.NamedTuple):
    """Whether anything changed or would change, and descriptions of the file before and after, without content."""

    changed: bool
    before: str
    after: str


def decode(text: str) -> bytes:
    """Decode Base64. The error message does not include the text."""
    try:
        return base64.b64decode("".join(text.split()), validate=True)
    except (binascii.Error, ValueError) as exc:
        raise SecretError("The content is not valid Base64. Pass it exactly as it was read") from exc


def parse_mode(text: str) -> int:
    """Parse a mode such as ``'0600'``. Raise SecretError for special bits, or write access for group or others."""
    try:
        mode = int(text, 8)
    except ValueError as exc:
        raise SecretError(f"'{text}' is not an octal mode such as '0600'. Quote the mode as a string") from exc
    if mode & ~0o755:
        raise SecretError(
            f"The mode '{text}' is not allowed. Use an octal mode that lets only the owner write, such as '0600'"
        )
    return mode


def put(secret: Secret, *, check: bool = False) -> Change:
    """Write the secret atomically, never exposing it. Raise SecretError if another user's file is at the path."""
    existing = _lstat_if_exists(secret.path)
    before = _describe(secret, existing)
    if not check:
        remove_temp_files(secret.path)
    if _can_keep(secret) or not needs_write(
        secret.path, secret.content, mode=secret.mode, uid=secret.owner.uid, gid=secret.owner.gid
    ):
        return Change(False, before, before)
    if existing is not None and (stat.S_ISDIR(existing.st_mode) or existing.st_uid != secret.owner.uid):
        kind = "a directory" if stat.S_ISDIR(existing.st_mode) else f"a file owned by user {existing.st_uid}"
        raise SecretError(
            f"{secret.path} already exists and is {kind}, not a file owned by user {secret.owner.uid}. Find out what "
            "uses it, then move it away or chown it to that user"
        )
    if not check:
        directory = parent(secret.path)
        if not os.path.isdir(directory):
            if secret.parents_mode is None:
                raise SecretError(f"The directory {directory} does not exist. Create it, or set parents_mode")
            make_dirs(directory, mode=secret.parents_mode, uid=secret.owner.uid, gid=secret.owner.gid)
        write_atomic(secret.path, secret.content, mode=secret.mode, uid=secret.owner.uid, gid=secret.owner.gid)
        if existing is not None and secret.keep_time:
            os.utime(secret.path, ns=(existing.st_atime_ns, existing.st_mtime_ns))
    return Change(True, before, _format_attributes(secret.mode, secret.owner.uid, secret.owner.gid))


def remove(secret: Secret, *, check: bool = False) -> Change:
    """Remove the file and the leftovers of interrupted writes. Raise SecretError if its content differs."""
    leftovers = remove_leftovers(secret, check=check)
    existing = _lstat_if_exists(secret.path)
    if existing is None:
        return leftovers
    if not stat.S_ISREG(existing.st_mode) or not _has_content(secret):
        raise SecretError(
            f"{secret.path} was not removed, because it differs from what the collection wrote there. Check it, and "
            "remove it by hand if no other chain needs it"
        )
    before = _describe(secret, existing)
    if not check:
        remove_files([secret.path])
    return Change(True, before, "absent")


def remove_leftovers(secret: Secret, *, check: bool = False) -> Change:
    """Remove the temporary files that interrupted writes left next to the file, but not the file itself."""
    leftovers = find_temp_files(secret.path) if check else remove_temp_files(secret.path)
    return Change(bool(leftovers), "an unfinished write" if leftovers else "absent", "absent")


def _can_keep(secret: Secret) -> bool:
    """Return whether an existing file, or a link to one, can stay unchanged: other software may depend on it."""
    if secret.if_held == "replace":
        return False
    try:
        existing = os.stat(secret.path)
    except OSError:
        return False
    fits = stat.S_ISREG(existing.st_mode) and existing.st_size == len(secret.content)
    if not fits or (secret.if_held == "keep_closed" and existing.st_mode & stat.S_IRWXO):
        return False
    # Let the kernel check access as that user, because groups and parent directories matter too.
    return as_account(secret.owner, lambda: os.access(secret.path, os.R_OK)) and _has_content(secret)


def _has_content(secret: Secret) -> bool:
    try:
        return read_bytes(secret.path, max_bytes=len(secret.content)) == secret.content
    except FileError:
        return False


def _lstat_if_exists(path: str) -> os.stat_result | None:
    try:
        return os.lstat(path)
    except FileNotFoundError:
        return None


def _describe(secret: Secret, existing: os.stat_result | None) -> str:
    if existing is None:
        return "absent"
    if not stat.S_ISREG(existing.st_mode):
        return "not a regular file"
    attributes = _format_attributes(stat.S_IMODE(existing.st_mode), existing.st_uid, existing.st_gid)
    return attributes if _has_content(secret) else f"different content, {attributes}"


def _format_attributes(mode: int, uid: int, gid: int) -> str:
    return f"mode {mode:04o}, owner {uid}:{gid}"
