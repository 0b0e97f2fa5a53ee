# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_binary`` that concern the execution client."""

from __future__ import annotations

from .._execution_client import upgrade
from .._member.member import Member
from .._system.errors import HaError
from .state_module import State, StateResult


def compare_client(member: Member, _check: bool, *, client_sha256: str) -> StateResult:
    """Return what the member has of the new binary, or the ``reason`` why its binary cannot be replaced."""
    try:
        return StateResult(
            [], returned={"client_binaries": upgrade.read_binaries(member, client_sha256), "reason": None}
        )
    except HaError as exc:
        return StateResult([], returned={"client_binaries": None, "reason": exc.message})


def install_client(member: Member, check: bool, *, client_sha256: str) -> StateResult:
    """Replace the binary of a client whose data is about to be replaced. It is not restarted.

    A binary that does not run here is only a warning: hosts may need different builds of one release.
    """
    planned = upgrade.plan_upgrade(member, client_sha256)
    if not planned or not planned.is_due:
        return StateResult([])
    if not check:
        try:
            upgrade.require_working_binary(member, planned)
        except HaError as exc:
            return StateResult([], warnings=[f"{exc.message}. {member.name} keeps its own binary."])
        planned.write_staged()
        planned.swap()
        planned.clean()
        planned.keep()
    return StateResult([f"replace {planned.path}"])


def complete_client_upgrade(member: Member, check: bool, *, client_sha256: str) -> StateResult:
    """Delete the client's previous binaries if it has the new one."""
    planned = upgrade.plan_upgrade(member, client_sha256)
    if not planned or planned.is_due:
        return StateResult([])
    if not check:
        planned.keep()
    return StateResult([f"delete the previous versions of {planned.path}"])


STATES: dict[str, State] = {
    "client_compared": compare_client,
    "client_installed": install_client,
    "client_upgrade_completed": complete_client_upgrade,
}
