# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's steps in a halt of the chain, and at its end. Each returns whether it has changed anything."""

from __future__ import annotations

import contextlib
import typing as t

from .._member import binary_upgrade, halt, seal
from .._member.drain import begin_drain, end_drain, plan_drain
from .._member.maintenance import block_start
from .._member.member import Member
from .._system import files, systemd
from .._system.as_user import AsUserError, run_as, temporary_home
from .._system.errors import HaError
from .._system.service_account import service_account
from .software import read_checksums


def is_running(member: Member) -> bool:
    return systemd.active_state(member.service) not in systemd.STOPPED_STATES


def block(member: Member, check: bool) -> bool:
    """Keep the node from starting again. A repeated halt keeps the checksums of the first."""
    if not check and not halt.is_halted(member.unit):
        halt.write_halt(member.unit, {"checksums": read_checksums(member), "stopped": [], "height": None})
    return block_start(member.unit, halt.drop_in_path(member.unit), is_blocked=True, check=check)


def drain(member: Member, check: bool) -> bool:
    """The ports stay closed after the stop, because for a while the proxies still use the last leader's client."""
    planned = plan_drain(member.profile, member.intake_ports)
    if not planned.ports or not is_running(member):
        return False
    if not check:
        begin_drain(planned)
    return True


def stop(member: Member, check: bool) -> bool:
    if not is_running(member):
        return False
    if not check:
        systemd.stop(member.service)
    return True


def read_last_block(member: Member) -> int | None:
    """An unreadable Raft log must not prevent a halt."""
    with contextlib.suppress(HaError):
        proof = seal.highest_block(member.state_dir, member.unit)
        return None if proof.error else proof.height
    return None


def record(member: Member, stopped: t.Sequence[str], height: int | None, check: bool) -> bool:
    before = halt.read_halt(member.unit)
    if not before or (before["stopped"], before["height"]) == (stopped, height):
        return False
    if not check:
        halt.write_halt(member.unit, {"checksums": before["checksums"], "stopped": stopped, "height": height})
    return True


def upgrade(member: Member, check: bool) -> bool:
    """Install the new binary. The previous one stays beside it, until ``keep_upgrade``."""
    planned = binary_upgrade.plan_upgrade(member)
    if not planned or not planned.is_due:
        return False
    if not check:
        with planned.staged() as binary:
            _require_node(member, binary)
            planned.swap()
        planned.clean()
    return True


def _require_node(member: Member, binary: str) -> None:
    user, account = member.profile["user"], service_account(member.profile)
    with temporary_home(user) as home:
        try:
            outcome = run_as([binary, "start", "--help"], user, home=home, rights=account)
        except AsUserError:
            outcome = None
    if not outcome or "raft.enable" not in outcome.stdout:
        raise HaError(
            f"The file in evnode_program does not run on {member.name}, or is not an ev-node binary: 'start --help' "
            "lists no Raft flags. It was not installed. Correct evnode_program, and run again."
        )


def keep_upgrade(member: Member, check: bool) -> bool:
    planned = binary_upgrade.plan_upgrade(member)
    if planned and not planned.is_due and not check:
        planned.keep()
    return planned is not None


def lift(member: Member, check: bool) -> bool:
    """Allow the node to start."""
    is_changed = block_start(member.unit, halt.drop_in_path(member.unit), is_blocked=False, check=check)
    if is_changed and not check:
        files.remove_files([halt.record_path(member.unit)])
        end_drain(member.unit)
    return is_changed
