# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which members a rotation of secrets changes, in which order, and whether their secrets differ."""

from __future__ import annotations

from .._findings.typed_command import typed_command
from .._run.registered import Result
from .._run.run import Run

_ROTATE_PASSPHRASE = typed_command("rotate", evnode_new_passphrase_file="FILE")
_ROTATE_JWT = typed_command("rotate", evnode_new_jwt_secret_file="FILE")


def passphrase_rotation_hosts(run: Run) -> list[str]:
    """Return the hosts that do not use the new passphrase yet."""
    return [name for name, changes in run.results.parts(Result.ROTATE_PASSPHRASE_CHECK, "changes").items() if changes]


def jwt_rotation_order(run: Run) -> list[str]:
    """Return the members that do not use the new JWT secret yet, in the order of their restarts.

    Members without a Raft role come first, because an interrupted rotation may have broken them. The leader is last.
    """
    statuses = run.results.parts(Result.ROTATE_STATUS, "status")
    pending = [name for name, changes in run.results.parts(Result.ROTATE_JWT_CHECK, "changes").items() if changes]
    return sorted(pending, key=lambda name: (None, False, True).index(statuses[name].get("leader")))


def secret_warnings(run: Run, reading: Result) -> list[str]:
    """Return a warning if the members' passphrases differ, and one if their JWT secrets do."""
    checksums = {name: read for name, read in run.results.parts(reading, "checksums").items() if read}
    if not checksums:
        return []
    reference = run.sequencer if run.sequencer in checksums else next(iter(checksums))

    def list_differing(secret: str) -> str:
        return ", ".join(name for name, read in checksums.items() if read[secret] != checksums[reference][secret])

    interrupted = ", ".join(name for name, is_so in run.results.parts(reading, "interrupted").items() if is_so)
    warnings = []
    if differing := list_differing("passphrase"):
        warnings.append(
            f"WARNING: The passphrase of the signing key on {differing} differs from the one on {reference}. "
            f"To install one passphrase on all members, run {_ROTATE_PASSPHRASE}"
        )
    elif interrupted:
        warnings.append(
            f"WARNING: A rotation of the passphrase was interrupted on {interrupted}. "
            f"Complete it with {_ROTATE_PASSPHRASE}"
        )
    if differing := list_differing("jwt"):
        warnings.append(
            f"WARNING: The JWT secret on {differing} differs from the one on {reference}. "
            f"To install one secret on all members, run {_ROTATE_JWT}"
        )
    return warnings


def is_rotation_reverted(run: Run) -> bool:
    """Return whether a failed rotation has left every member with the same work as before it."""
    remaining = run.results.parts(Result.ROTATE_RECHECKED, "changes")
    checks = (Result.ROTATE_PASSPHRASE_CHECK, Result.ROTATE_JWT_CHECK)
    return any(remaining.values()) and any(remaining == run.results.parts(check, "changes") for check in checks)
