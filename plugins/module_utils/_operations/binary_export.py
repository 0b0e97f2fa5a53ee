# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Export a binary or a directory of the sequencer to a temporary file that the controller can fetch.

Ansible fetches a file over SFTP only if the SSH user can read it. With ``become`` it would load the whole file into
memory and return it as Base64. On a new member, ``receive`` copies the upload to a fixed path, and ``install``
verifies it and moves it into place.
"""

from __future__ import annotations

import hashlib
import mmap
import os
import re
import tarfile
import tempfile
import typing as t

from .._system.as_account import Account, with_account
from .._system.errors import HaError
from .._system.files import MAX_BINARY_BYTES, open_regular, remove_files, sha256_file, write_atomic
from .._system.trust import exposure
from .._system.trusted_path import TrustedPath, join, require_trusted

EXPORT_DIR = TrustedPath("/var/tmp")
_UPLOAD_DIR = TrustedPath("/var/lib")
_COPY_TIMEOUT_S = 300


class ExportError(HaError):
    """A binary or a directory cannot be exported."""


class Export(t.NamedTuple):
    """The temporary file, and its checksum from before the SSH user became its owner."""

    export: str
    sha256: str


def export_file(path: str, account: Account, sha256: str, *, unit: str, reader_uid: int) -> Export:
    """Copy a file with the rights of the account that runs it, and return the copy."""

    def write(fd: int) -> None:
        found = copy_binary(path, account, fd)
        if found != sha256:
            raise ExportError(
                f"{path} was replaced during this run: its SHA-256 is {found} instead of {sha256}. Run the playbook "
                "again."
            )

    return _export(path, write, unit, reader_uid)


def copy_binary(path: str, account: Account, fd: int) -> str:
    """Copy a binary to a descriptor with the rights of the account that runs it, and return its SHA-256."""
    return with_account(account, path, lambda own: _copy(own, fd, MAX_BINARY_BYTES), limit=_COPY_TIMEOUT_S, stream=fd)


def export_directory(path: str, *, unit: str, reader_uid: int) -> Export:
    """Archive a directory that only root can change, and return the archive."""
    return _export(path, lambda fd: write_archive(path, fd), unit, reader_uid)


def write_archive(path: str, fd: int, is_skipped: t.Callable[[tarfile.TarInfo], bool] = lambda _member: False) -> None:
    """Write a directory that only root can change to a descriptor, as a tar archive."""
    directory = _require_root_only(path)

    def check(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
        if member.isdir():  # called before tarfile lists the directory
            _require_root_only(os.path.join(directory, member.name))
        return None if is_skipped(member) else member

    with open(fd, "wb", closefd=False) as stream, tarfile.open(fileobj=stream, mode="w|") as archive:
        archive.add(os.path.join(directory, "."), ".", filter=check)


def upload_path(unit: str) -> TrustedPath:
    """Return where an export waits for its installation on a new member."""
    return join(_UPLOAD_DIR, f"{_prefix(unit)}upload")


def receive(source: str, unit: str) -> None:
    """Copy the SSH user's file with that user's rights to where only root can change it, before it is verified."""
    status, upload = os.lstat(source), upload_path(unit)
    fd = _create(upload)
    try:
        with_account(
            Account(status.st_uid, status.st_gid),
            source,
            lambda own: _copy(own, fd, 2 * MAX_BINARY_BYTES),
            limit=_COPY_TIMEOUT_S,
            stream=fd,
        )
    except BaseException:
        remove_files([upload])
        raise
    finally:
        os.close(fd)


def _create(path: TrustedPath) -> int:
    remove_files([path])
    return os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600)


def install(path: str, account: Account | None, sha256: str, *, unit: str) -> None:
    """Move an upload to its path: the binary of an account, or an archive without one."""
    upload = upload_path(unit)
    try:
        install_copy(upload, path, account, sha256)
    finally:
        remove_files([upload])


def install_copy(source: TrustedPath, path: str, account: Account | None, sha256: str) -> None:
    """Like ``install``, from a file that stays."""
    _require_plain_path(path)
    with open_regular(source) as file:
        content = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) if os.path.getsize(source) else b""
    if hashlib.sha256(content).hexdigest() != sha256:
        raise ExportError(f"The copy of {path} was changed on its way to this host. Run the playbook again.")
    if account and account.uid != 0 and exposure(os.path.dirname(path), account):
        # In the account's home. The forked child inherits the mapping.
        with_account(account, path, lambda own: write_atomic(own, content, mode=0o755), limit=_COPY_TIMEOUT_S)
    else:
        directory, name = os.path.split(path)
        write_atomic(join(require_trusted(directory), name), content, mode=0o755 if account else 0o600)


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


def _require_plain_path(path: str) -> None:
    # New members install the copy at the same path, where ".." can lead to another directory than it does here.
    if not os.path.isabs(path) or ".." in path.split("/"):
        raise ExportError(f"Cannot copy {path} to the new members. Use an absolute path without '..' in the unit.")


def _export(path: str, write: t.Callable[[int], None], unit: str, reader_uid: int) -> Export:
    _require_plain_path(path)
    remove_exports(unit)
    try:
        fd, name = tempfile.mkstemp(prefix=_prefix(unit), dir=EXPORT_DIR)
        export = join(EXPORT_DIR, os.path.basename(name))
        try:
            write(fd)
            sha256 = sha256_file(export, max_bytes=2 * MAX_BINARY_BYTES)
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
    return Export(export, sha256)


def _copy(path: TrustedPath, fd: int, max_bytes: int) -> str:
    """Copy a regular file to a descriptor in chunks, and return its SHA-256."""
    digest = hashlib.sha256()
    with open_regular(path) as source, open(fd, "wb", closefd=False) as target:
        for chunk in iter(lambda: source.read(1 << 20), b""):
            if source.tell() > max_bytes:
                raise ExportError(f"{path} is larger than {max_bytes >> 20} MiB. Check that it is the binary.")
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
