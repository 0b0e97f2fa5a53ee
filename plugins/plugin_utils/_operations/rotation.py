# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which members a rotation of secrets changes, in which order, and whether their secrets differ."""

from __future__ import annotations

from .._findings.typed_command import typed_command
from .._run.module_results import RotationResult
from .._run.registered import Result, Variable
from .._run.run import Run

_ROTATE_PASSPHRASE = typed_command("rotate", evnode_new_passphrase_file="FILE")
_ROTATE_JWT = typed_command("rotate", evnode_new_jwt_secret_file="FILE")


def passphrase_rotation_hosts(run: Run) -> list[str]:
    """Return the hosts that do not use the new passphrase yet."""
    return list(run.results.parts(Result.ROTATE_PASSPHRASE_CHECK, lambda each: each["changes"]))


def jwt_rotation_order(run: Run) -> list[str]:
    """Return the members that do not use the new JWT secret yet, in the order of their restarts.

    Members without a Raft role come first, because an interrupted rotation may have broken them. The leader is last.
    """
    leads = {name: status["leader"] for name, status in run.results.statuses(Result.ROTATE_STATUS).items()}
    pending = run.results.parts(Result.ROTATE_JWT_CHECK, lambda each: each["changes"])
    return sorted(pending, key=lambda name: (None, False, True).index(leads.get(name)))


def secret_warnings(run: Run, variable: Variable[RotationResult]) -> list[str]:
    """Return a warning if the members' passphrases differ, and one if their JWT secrets do."""
    checksums = run.results.parts(variable, lambda each: each["checksums"])
    if not checksums:
        return []
    reference = run.sequencer if run.sequencer in checksums else next(iter(checksums))

    def list_differing(secret: str) -> str:
        return ", ".join(name for name, read in checksums.items() if read[secret] != checksums[reference][secret])

    interrupted = ", ".join(run.results.parts(variable, lambda each: each["interrupted"]))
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
    remaining = run.results.parts(Result.ROTATE_RECHECKED, lambda each: each["changes"])
    checks = (Result.ROTATE_PASSPHRASE_CHECK, Result.ROTATE_JWT_CHECK)
    before = [run.results.parts(check, lambda each: each["changes"]) for check in checks]
    return bool(remaining) and remaining in before
