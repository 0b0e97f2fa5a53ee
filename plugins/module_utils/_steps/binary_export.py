# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Export a binary or a directory of the sequencer to a temporary file that the controller can fetch.

Ansible fetches a file over SFTP only if the SSH user can read it. With ``become`` it would load the whole file into
memory and return it as Base64.
"""

from __future__ import annotations

import hashlib
import os
import re
import tarfile
import tempfile
import typing as t

from .._system.as_account import with_account
from .._system.errors import HaError
from .._system.files import LARGEST_PROGRAM, open_plain, remove_files
from .._system.trust import exposure
from .._system.trusted_path import TrustedPath, join, require_trusted

if t.TYPE_CHECKING:
    from .._system.as_account import Account

EXPORT_DIR = TrustedPath("/var/tmp")
_COPY_TIMEOUT_S = 300


class ExportError(HaError):
    """A binary or a directory cannot be exported."""


def export_file(path: str, account: Account, sha256: str, *, unit: str, reader_uid: int) -> str:
    """Copy a file with the rights of the account that runs it, and return the path of the copy."""

    def write(fd: int) -> None:
        found = with_account(account, path, lambda own: _copy(own, fd), limit=_COPY_TIMEOUT_S, stream=fd)
        if found != sha256:
            raise ExportError(
                f"{path} was replaced during this run: its SHA-256 is {found} instead of {sha256}. Run the playbook "
                "again."
            )

    return _export(path, write, unit, reader_uid)


def export_directory(path: str, *, unit: str, reader_uid: int) -> str:
    """Archive a directory that only root can change, and return the path of the archive."""
    return _export(path, lambda fd: _archive(_require_root_only(path), fd), unit, reader_uid)


def _archive(directory: TrustedPath, fd: int) -> None:
    def check(member: tarfile.TarInfo) -> tarfile.TarInfo:
        if member.isdir():  # called before tarfile lists the directory
            _require_root_only(os.path.join(directory, member.name))
        return member

    with open(fd, "wb", closefd=False) as stream, tarfile.open(fileobj=stream, mode="w|") as archive:
        archive.add(os.path.join(directory, "."), ".", filter=check)


def remove_exports(unit: str) -> list[TrustedPath]:
    """Remove all exports for a unit, including those of killed runs, and return their paths."""
    pattern = re.compile(re.escape(_prefix(unit)) + r"\w{6,8}")  # suffixes of mktemp(1) and of mkstemp()
    with os.scandir(EXPORT_DIR) as entries:
        paths = [
            join(EXPORT_DIR, entry.name)
            for entry in entries
            if pattern.fullmatch(entry.name) and entry.is_file(follow_symlinks=False)
        ]
    return remove_files(paths)


def _prefix(unit: str) -> str:
    return f"evnode-ha-{unit}."


def _export(path: str, write: t.Callable[[int], None], unit: str, reader_uid: int) -> str:
    # New members install the copy at the same path, where ".." can lead to another directory than it does here.
    if not os.path.isabs(path) or ".." in path.split("/"):
        raise ExportError(f"Cannot copy {path} to the new members. Use an absolute path without '..' in the unit.")
    remove_exports(unit)
    try:
        fd, name = tempfile.mkstemp(prefix=_prefix(unit), dir=EXPORT_DIR)
        export = join(EXPORT_DIR, os.path.basename(name))
        try:
            write(fd)
            os.fchown(fd, reader_uid, -1)
        except BaseException:
            remove_files([export])
            raise
        finally:
            os.close(fd)
    except OSError as exc:
        raise ExportError(
            f"Cannot copy {path} to {EXPORT_DIR}: {exc.strerror}. Check that the service account can read it and that "
            f"{EXPORT_DIR} has free space."
        ) from exc
    return export


def _copy(path: TrustedPath, fd: int) -> str:
    """Copy a regular file to a descriptor in chunks, and return its SHA-256."""
    digest = hashlib.sha256()
    with open_plain(path) as source, open(fd, "wb", closefd=False) as target:
        for chunk in iter(lambda: source.read(1 << 20), b""):
            if source.tell() > LARGEST_PROGRAM:
                raise ExportError(f"{path} is larger than {LARGEST_PROGRAM >> 20} MiB. Check that it is the binary.")
            digest.update(chunk)
            target.write(chunk)
    return digest.hexdigest()


def _require_root_only(path: str) -> TrustedPath:
    weakness = exposure(path, None)
    if weakness:
        raise ExportError(
            f"Refusing to copy {os.path.normpath(path)} to the new members, because an account other than root can "
            f"change it: {weakness.reason}. Run '{weakness.remedy}', or remove the directory if the binary does not "
            "need it."
        )
    return require_trusted(path)
