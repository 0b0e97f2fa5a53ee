# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_binary``."""

from __future__ import annotations

import contextlib

from .._member import binary_history
from .._member.binary_upgrade import plan_upgrade, read_binaries
from .._member.member import Member
from .._node.rpc import NodeClient
from .._system.errors import HaError
from .._system.process import run
from .._system.wait import SYSTEM_CLOCK
from . import client_binary_states
from .guard_check import is_guard_blind, require_working_guard
from .new_binary import require_safe_binary
from .state_module import State, StateResult


def record_binaries(member: Member, check: bool, *, program_sha256: str) -> StateResult:
    """Return whether the member ``has_run`` a binary. Record the other ones, which that binary is about to replace."""
    known = binary_history.list_binaries(member)
    if not check:
        with contextlib.suppress(HaError, OSError):  # an unwritable member: the record of any other one suffices
            binary_history.record(member, known - {program_sha256})
    return StateResult([], returned={"has_run": program_sha256 in known})


def try_binary(
    member: Member,
    check: bool,
    *,
    program: str | None,
    program_sha256: str,
    application_flags: str | None,
    allow_unguarded: bool,
) -> StateResult:
    """Fail if a test shows that a new binary breaks the guard. The running node and its binary are not changed."""
    if check and program:
        return StateResult([])  # it was not transferred
    warning = require_safe_binary(member, program, program_sha256, application_flags, allow_unguarded=allow_unguarded)
    return StateResult([], warnings=[warning] if warning else [])


def compare_binaries(member: Member, _check: bool, *, program: str | None, program_sha256: str) -> StateResult:
    """Return what the member has of the new binary and of its last good one."""
    binaries = read_binaries(member, program, program_sha256)
    return StateResult([], returned={"binaries": binaries, "is_guard_blind": is_guard_blind(member.unit)})


def check_guard(member: Member, _check: bool, *, has_run: bool, allow_unguarded: bool, timeout: float) -> StateResult:
    """Fail unless the guard works with the binary of the current leader."""
    node = NodeClient(member.profile["rpc_address"])
    warnings = require_working_guard(
        member, node, run, SYSTEM_CLOCK, has_run=has_run, allow_unguarded=allow_unguarded, timeout=timeout
    )
    return StateResult([], warnings=warnings)


def complete_upgrade(member: Member, check: bool, *, program: str | None, program_sha256: str) -> StateResult:
    """Delete the previous binaries if the member has the new one."""
    upgrade = plan_upgrade(member, program, program_sha256)
    if not upgrade or upgrade.is_due:
        return StateResult([])
    if not check:
        upgrade.keep()
        binary_history.record(member, {program_sha256})
    return StateResult([f"delete the previous versions of {upgrade.path}"])


STATES: dict[str, State] = {
    "binaries_recorded": record_binaries,
    "binary_tested": try_binary,
    "binary_compared": compare_binaries,
    "guard_checked": check_guard,
    "upgrade_completed": complete_upgrade,
    **client_binary_states.STATES,
}
