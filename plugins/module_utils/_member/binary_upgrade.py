# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the binary of a member's node or execution client, and restore the previous one if the upgrade fails.

Root replaces the file only if no other account can change any directory above it. Otherwise the file is replaced as the
account that can. The client's chain file is replaced in the same way.

Until an upgrade is complete on all members, ``<binary>.before-<new checksum>`` is the binary that it has replaced. If
another upgrade begins meanwhile, that file becomes ``<binary>.evnode-ha-last-good``.
"""

from __future__ import annotations

import contextlib
import glob
import mmap
import os
import typing as t
from collections.abc import Iterator

from .._node.da_polling import can_poll
from .._system import selinux, trust
from .._system.as_account import Account, with_account
from .._system.errors import HaError
from .._system.files import fsync_dir, open_regular, remove_files, rename, sha256_file, write_atomic
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, parent, require_trusted, resolve, with_suffix

if t.TYPE_CHECKING:
    from .._types.upgrade import Binaries, Comparison, KeptBinary
    from .member import Member

_NEXT, _BEFORE, _LAST_GOOD = ".next", ".before", ".evnode-ha-last-good"
# Long enough to write a binary to a slow disk.
_WRITE_TIMEOUT_S = 600


class UpgradeError(HaError):
    """A binary must not be replaced, or is not the one that was to be installed."""


class Upgrade(t.NamedTuple):
    """An upgrade of the binary at ``path``, performed as ``rights``, from the root-owned file ``source``.

    ``is_due`` means that the member has a different binary. If it is false, an earlier upgrade to this binary is not
    complete. ``is_kept``: the new binary is the member's last good one, which takes the place of ``source``.
    Unless it ``is_binary``, the new file gets the permissions of the old one.
    """

    path: str
    rights: Account
    source: str
    sha256: str
    is_due: bool = True
    is_kept: bool = False
    is_binary: bool = True

    def write_staged(self) -> None:
        """Write the new binary next to the running one, with the same SELinux label."""
        if self.is_kept:
            self._run_as_owner(
                lambda path: _copy(find_last_good(path) or path, with_suffix(path, _NEXT), self.is_binary)
            )
        else:
            with _map_file(require_trusted(self.source)) as content:
                # The forked child inherits the mapping, so the account needs no read access to the source.
                self._run_as_owner(
                    lambda path: _write(with_suffix(path, _NEXT), content, None if self.is_binary else path)
                )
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
        self._run_as_owner(lambda path: _swap(path, self.sha256, self.is_binary))

    def undo(self) -> None:
        """Restore the binary that ran before this upgrade."""

        def restore(path: TrustedPath) -> None:
            previous = _backup_path(path, self.sha256)
            rename(previous if os.path.lexists(previous) else find_last_good(path) or previous, path)
            fsync_dir(parent(path))

        self._run_as_owner(restore)

    def keep(self) -> None:
        """Delete the previous binaries, because the upgrade is complete."""
        # The last good one last, so that no other file takes its place if this is interrupted.
        self._run_as_owner(lambda path: remove_files(reversed(_list_backups(path))))

    def clean(self) -> None:
        """Remove the temporary copies of the new binary."""
        self._run_as_owner(lambda path: remove_files([with_suffix(path, _NEXT)]))
        remove_files([require_trusted(self.source)])

    def _run_as_owner(self, action: t.Callable[[TrustedPath], t.Any]) -> None:
        try:
            with_account(self.rights, self.path, action, limit=_WRITE_TIMEOUT_S)
        except OSError as exc:
            raise UpgradeError(f"{self.path} cannot be replaced: {exc.strerror}") from exc


def plan_upgrade(member: Member, program: str | None, sha256: str) -> Upgrade | None:
    """Return the upgrade that a member needs, or None. Raise UpgradeError if its binary must not be replaced."""
    account = service_account(member.profile)
    return plan_replacement(member.profile["binary"], account, str(program), sha256)


def plan_replacement(binary: str, account: Account, source: str, sha256: str) -> Upgrade | None:
    """Return the upgrade of a binary that ``account`` runs, like ``plan_upgrade``."""
    rights = _select_account(binary, account)

    def inspect(link: TrustedPath) -> list[t.Any]:
        path = resolve(link)
        last_good = find_last_good(path)
        return [path, sha256_file(path) != sha256, sha256_file(last_good) if last_good else None]

    path, is_due, kept = with_account(rights, binary, inspect)
    return Upgrade(path, rights, source, sha256, is_due, kept == sha256) if is_due or kept else None


def read_binaries(member: Member, program: str | None, sha256: str) -> Binaries:
    """Compare the member's binaries with the new one. Raise UpgradeError like ``plan_upgrade``."""
    binary = member.profile["binary"]

    def inspect(link: TrustedPath) -> Binaries:
        path = resolve(link)
        compared, kept = _compare(path, sha256), find_last_good(path)
        polls = None
        if not compared["is_due"]:
            polls = can_poll(path)
        elif kept and compared["is_kept"]:
            polls = can_poll(kept)
        return {**compared, "can_poll": polls}

    found = with_account(_select_account(binary, service_account(member.profile)), binary, inspect)
    if found["can_poll"] is None and program and os.path.exists(program):
        source = require_trusted(program)
        found["can_poll"] = can_poll(source) if sha256_file(source) == sha256 else None
    return found


def compare_binary(binary: str, account: Account, sha256: str) -> Comparison:
    """Compare a binary that ``account`` runs with the new one. Raise UpgradeError like ``plan_upgrade``."""
    return with_account(_select_account(binary, account), binary, lambda link: _compare(resolve(link), sha256))


def _compare(path: TrustedPath, sha256: str) -> Comparison:
    installed, kept = sha256_file(path), find_last_good(path)
    is_due = installed != sha256
    last_good: KeptBinary | None = None
    if kept:
        last_good = {"path": with_suffix(path, _LAST_GOOD) if is_due else kept, "sha256": sha256_file(kept)}
    elif is_due:
        last_good = {"path": _backup_path(path, sha256), "sha256": installed}
    is_kept = last_good is not None and last_good["sha256"] == sha256
    return {"is_due": is_due, "is_kept": is_kept, "last_good": last_good}


def find_last_good(path: TrustedPath) -> TrustedPath | None:
    """Return the binary from before all incomplete upgrades of a resolved path, None if there is no such upgrade."""
    return next(iter(_list_backups(path)), None)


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


def _list_backups(path: TrustedPath) -> list[TrustedPath]:
    """Return the previous binaries, oldest first. The operator may have files with similar names."""
    patterns = (_LAST_GOOD, f"{_BEFORE}-{'[0-9a-f]' * 12}")
    found = [name for pattern in patterns for name in sorted(glob.glob(glob.escape(path) + pattern))]
    return [with_suffix(path, name[len(path) :]) for name in found]


def _swap(path: TrustedPath, sha256: str, is_binary: bool) -> None:
    if sha256_file(with_suffix(path, _NEXT)) != sha256:
        raise UpgradeError(
            f"{path}{_NEXT} does not have the expected checksum: the file was replaced after it was staged. "
            "It was not installed. Find out what changed it, and run the playbook again"
        )
    if backups := _list_backups(path):
        rename(backups[0], with_suffix(path, _LAST_GOOD))
        remove_files(backups[1:])
    before = _backup_path(path, sha256)
    try:
        os.link(path, before)
    except PermissionError:  # fs.protected_hardlinks: the account does not own the binary
        _copy(path, before, is_binary)
        selinux.copy_label(path, before)
    rename(with_suffix(path, _NEXT), path)
    fsync_dir(parent(path))


def _copy(source: TrustedPath, target: TrustedPath, is_binary: bool) -> None:
    with _map_file(source) as content:
        _write(target, content, None if is_binary else source)


def _write(path: TrustedPath, content: bytes | mmap.mmap, like: TrustedPath | None) -> None:
    """Write a binary, or a file with the permissions of ``like``. Only root can give it that file's owner."""
    if like is None:
        write_atomic(path, content, mode=0o755)
        return
    status = os.stat(like)
    uid, gid = (status.st_uid, status.st_gid) if os.geteuid() == 0 else (None, None)
    write_atomic(path, content, mode=status.st_mode, uid=uid, gid=gid)


@contextlib.contextmanager
def _map_file(path: TrustedPath) -> Iterator[bytes | mmap.mmap]:
    with open_regular(path) as file:
        is_empty = os.fstat(file.fileno()).st_size == 0  # mmap(2) refuses it
        yield b"" if is_empty else mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
