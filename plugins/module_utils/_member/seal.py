# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the cluster membership into a joiner's Raft directory before the cutover, while the joiner keeps syncing.

A node that receives a vote request before it has written its membership can no longer write it, and fails on every
start. So the node writes it in advance, in a namespace that no request can reach (see ``isolated_node``).
"""

from __future__ import annotations

import os
import typing as t

from .._node import raft_snapshots
from .._node.raft_store import FILE_NAMES, LOG, holds_blocks
from .._records.rebuild import REBUILD
from .._records.store import Record
from .._system import as_account, journal
from .._system import files as _files
from .._system.errors import HaError
from .._system.paths import SEAL
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, join
from . import start_check
from .isolated_node import write_membership
from .mode import current

if t.TYPE_CHECKING:
    from .._types.status import StartRefusal
    from .member import Member


class SealError(HaError):
    """A member's Raft directory could not be sealed, or has changed since it was sealed."""


class SealState(t.NamedTuple):
    """Whether the Raft directory is unchanged since sealing, and if not, the reason."""

    ok: bool
    reason: str


class Seal(t.NamedTuple):
    """``owner``: the fields of the account that may read the log. ``files``: the checksum of each, as it was sealed."""

    raft_dir: str
    owner: t.Sequence[t.Any]
    files: t.Mapping[str, str]
    run: str = ""


_SEAL = Record(SEAL, Seal)


def record_path(state_dir: TrustedPath, unit: str) -> TrustedPath:
    return _SEAL.path(join(state_dir, unit))


def sealed_state(state_dir: TrustedPath, unit: str, raft_dir: str) -> SealState:
    path = record_path(state_dir, unit)
    if not os.path.exists(path):
        return SealState(
            False,
            f"{raft_dir} was never sealed ({path} is missing); seal it first (the migrate playbook does that: it "
            "writes the membership to the Raft log)",
        )
    record = _SEAL.find(join(state_dir, unit))
    if not record:
        return SealState(False, f"{path} is not readable; seal {raft_dir} again")
    if record.raft_dir != raft_dir:
        return SealState(False, f"{path} is the seal of {record.raft_dir}, not of {raft_dir}; seal it again")
    try:
        fingerprints = as_account.with_account(as_account.Account(*record.owner), raft_dir, _fingerprints)
    except (OSError, HaError) as exc:
        return SealState(False, f"{raft_dir} cannot be read: {exc}; seal it again")
    if not record.files or record.files != fingerprints:
        return SealState(
            False,
            f"{raft_dir} has changed since it was sealed; seal it again (the migrate playbook does that: it writes the "
            "membership to the Raft log)",
        )
    return SealState(True, "")


def newest_block(state_dir: TrustedPath, unit: str) -> int:
    """Return the newest block in the Raft files of this member, which must be stopped or out of its cluster."""
    return as_account.with_account(*locate_log(state_dir, unit), raft_snapshots.newest_block)


def highest_block(state_dir: TrustedPath, unit: str) -> raft_snapshots.Proof:
    """Return the highest block in the Raft files of this member, which may be running; 0 if it never had one."""
    return raft_snapshots.Proof(*as_account.with_account(*locate_log(state_dir, unit), raft_snapshots.highest_block))


def find_start_refusal(state_dir: TrustedPath, unit: str) -> StartRefusal | None:
    """Return why this member's unit would not start its node with the sealed Raft directory."""
    owner, log = locate_log(state_dir, unit)
    return start_check.find_refusal(unit, owner, os.path.dirname(log))


def locate_log(state_dir: TrustedPath, unit: str) -> tuple[as_account.Account, str]:
    """Return the account that may read the Raft log, and the log's path."""
    record = _SEAL.find(join(state_dir, unit))
    if not record:
        raise SealError(
            f"{record_path(state_dir, unit)}, which records the location of this member's Raft log, is missing or not "
            "readable, so the newest block in that log is unknown"
        )
    return as_account.Account(*record.owner), os.path.join(record.raft_dir, LOG)


def seal(member: Member, *, check: bool = False) -> tuple[bool, SealState]:
    """Seal the Raft directory unless it is already sealed. Return whether anything changed, and the state."""
    if current(member.config_dir, member.unit) == "raft":
        raise SealError(
            f"{member.config_dir}/{member.unit}/current points at raft: this member already belongs to a cluster and "
            "cannot be sealed again"
        )
    before = sealed_state(member.state_dir, member.unit, member.raft_dir)
    if before.ok:
        return False, before
    account = service_account(member.profile, may_be_missing=check)
    if as_account.with_account(account, member.raft_dir, holds_blocks):
        raise SealError(
            f"{member.raft_dir} must be empty, but contains the Raft log of a cluster. Find out which cluster it "
            "belongs to, then move it away"
        )
    if check:
        return True, before
    journal.append(member.journal, member.run, "sealing", {"raft_dir": member.raft_dir})
    # Remove the leftovers of an interrupted attempt.
    wipe(member.raft_dir, account)
    as_account.make_dir(account, member.raft_dir, mode=0o700)
    write_membership(member, account, member.raft_dir)
    start_check.accept_new_log(member.unit, account, member.raft_dir)
    files = as_account.with_account(account, member.raft_dir, _fingerprints)
    journal.append(member.journal, member.run, "sealed", {"raft_dir": member.raft_dir})
    REBUILD.remove(member.state)
    _SEAL.write(member.state, Seal(member.raft_dir, account, files, member.run))
    return True, sealed_state(member.state_dir, member.unit, member.raft_dir)


def wipe(directory: str, account: as_account.Account) -> bool:
    """Empty a Raft directory of this account. Return whether it had any content."""
    rights = as_account.rights_in(directory, account)
    if not as_account.as_account(rights, lambda: os.path.isdir(directory)):
        return False
    problem = as_account.as_account(rights, lambda: raft_dir_problem(directory))
    if problem:
        raise SealError(problem)
    return as_account.empty_dir(rights, directory)


def raft_dir_problem(directory: str) -> str | None:
    """Return why a directory may not be a Raft directory and must not be emptied, or None if it is one."""
    if not os.path.isabs(directory) or os.path.realpath(directory).count("/") < 2:
        return f"the Raft directory must be an absolute path at least two levels deep, but is {directory!r}"
    if os.path.isdir(directory):
        foreign = sorted(set(os.listdir(directory)) - FILE_NAMES)
        if foreign:
            examples = ", ".join(foreign[:5])
            return f"{directory} contains {examples}, which Raft did not create; use a dedicated directory for Raft"
    return None


def _fingerprints(raft_dir: TrustedPath) -> dict[str, str]:
    """Return the SHA-256 of every file below a directory, by relative path."""
    paths = (os.path.join(directory, name) for directory, _directories, names in os.walk(raft_dir) for name in names)
    names = (os.path.relpath(path, raft_dir) for path in paths)
    return {name: _files.sha256_file(join(raft_dir, *name.split("/"))) for name in names}
