# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the node's binary on a member, and restore the previous one if the upgrade fails.

Root replaces the file only if no other account can change any directory above it. Otherwise the file is replaced as the
account that can.
"""

from __future__ import annotations

import contextlib
import glob
import mmap
import os
import typing as t

from .._system import selinux, trust
from .._system.as_account import Account, with_account
from .._system.errors import HaError
from .._system.files import fsync_dir, open_regular, remove_files, rename, sha256_file, write_atomic
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, parent, require_trusted, resolve, with_suffix

if t.TYPE_CHECKING:
    from collections.abc import Iterator

    from .member import Member

_NEXT, _BEFORE = ".next", ".before"
# Long enough to write a binary to a slow disk.
_WRITE_TIMEOUT_S = 600


class UpgradeError(HaError):
    """The node's binary must not be replaced, or is not the one that was to be installed."""


class Upgrade(t.NamedTuple):
    """An upgrade of the binary at ``path``, performed as ``rights``, from the root-owned file ``source``.

    ``is_due`` means that the member has a different binary. If it is false, an earlier upgrade to this binary was
    interrupted before the member had caught up.
    """

    path: str
    rights: Account
    source: str
    sha256: str
    is_due: bool = True

    def write_staged(self) -> None:
        """Write the new binary next to the running one, with the same SELinux label."""
        with _map_file(require_trusted(self.source)) as content:
            # The forked child inherits the mapping, so the account needs no read access to the source.
            self._run_as_owner(lambda path: write_atomic(with_suffix(path, _NEXT), content, mode=0o755))
        self._run_as_owner(lambda path: selinux.copy_label(path, path + _NEXT))

    @contextlib.contextmanager
    def staged(self) -> Iterator[str]:
        """Yield a temporary copy of the new binary that the service account can run; on an error, ``clean``."""
        try:
            self.write_staged()
            yield self.path + _NEXT
        except Exception:
            self.clean()
            raise
        self._run_as_owner(lambda path: remove_files([with_suffix(path, _NEXT)]))

    def swap(self) -> None:
        """Atomically install the new binary, and keep the old one next to it."""
        self._run_as_owner(lambda path: _swap(path, self.sha256))

    def undo(self) -> None:
        """Restore the binary that ran before this upgrade."""

        def restore(path: TrustedPath) -> None:
            rename(_backup_path(path, self.sha256), path)
            fsync_dir(parent(path))

        self._run_as_owner(restore)

    def keep(self) -> None:
        """Delete the previous binary, because the upgrade has succeeded."""
        self._run_as_owner(_remove_backups)

    def clean(self) -> None:
        """Remove the temporary copies of the new binary."""
        self._run_as_owner(lambda path: remove_files([with_suffix(path, _NEXT)]))
        remove_files([require_trusted(self.source)])

    def _run_as_owner(self, action: t.Callable[[TrustedPath], t.Any]) -> None:
        try:
            with_account(self.rights, self.path, action, limit=_WRITE_TIMEOUT_S)
        except OSError as exc:
            raise UpgradeError(f"{self.path} cannot be replaced: {exc.strerror}") from exc


def plan_upgrade(member: Member) -> Upgrade | None:
    """Return the upgrade that a member needs, or None. Raise UpgradeError if its binary must not be replaced."""
    binary, sha256 = member.profile["binary"], member.program_sha256
    rights = _select_account(binary, service_account(member.profile))

    def inspect(link: TrustedPath) -> list[t.Any]:
        path = resolve(link)
        return [path, sha256_file(path) != sha256, os.path.lexists(_backup_path(path, sha256))]

    path, is_due, is_unfinished = with_account(rights, binary, inspect)
    return Upgrade(path, rights, str(member.program), sha256, is_due) if is_due or is_unfinished else None


def _select_account(binary: str, service: Account) -> Account:
    """Return the account that replaces a binary: root, or the account that can change its path."""
    exposure = trust.exposure(binary, None, content=False)
    if exposure is None:
        return Account(os.geteuid(), os.getegid())
    if trust.exposure(binary, service, content=False):
        return service
    status = os.lstat(exposure.exposed_path)
    if status.st_uid == 0:
        raise UpgradeError(
            f"More than one account can replace {binary}: {exposure.reason}. Run '{exposure.remedy}' on this host, "
            "and try again"
        )
    return Account(status.st_uid, status.st_gid)


def _backup_path(path: TrustedPath, sha256: str) -> TrustedPath:
    """Return where the upgrade to the binary with this checksum keeps the previous binary."""
    return with_suffix(path, f"{_BEFORE}-{sha256[:12]}")


def _remove_backups(path: TrustedPath) -> None:
    remove_files(with_suffix(path, found[len(path) :]) for found in glob.glob(f"{glob.escape(path)}{_BEFORE}*"))


def _swap(path: TrustedPath, sha256: str) -> None:
    if sha256_file(with_suffix(path, _NEXT)) != sha256:
        raise UpgradeError(
            f"{path}{_NEXT} does not have the checksum of the new binary: the file was replaced after it was staged. "
            "It was not installed. Find out what changed it, and run the playbook again"
        )
    _remove_backups(path)  # backups of interrupted upgrades
    before = _backup_path(path, sha256)
    try:
        os.link(path, before)
    except PermissionError:  # fs.protected_hardlinks: the account does not own the binary
        with _map_file(path) as content:
            write_atomic(before, content, mode=0o755)
        selinux.copy_label(path, before)
    rename(with_suffix(path, _NEXT), path)
    fsync_dir(parent(path))


@contextlib.contextmanager
def _map_file(path: TrustedPath) -> Iterator[bytes | mmap.mmap]:
    with open_regular(path) as file:
        is_empty = os.fstat(file.fileno()).st_size == 0  # mmap(2) refuses it
        yield b"" if is_empty else mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
