# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check during an upgrade that the member's guard works with the new binary.

The guard's own output is the evidence: it may be of another release than this code, and has fewer privileges.
"""

from __future__ import annotations

import contextlib
import typing as t

from .._member import guard_state
from .._system import systemd
from .._system.errors import HaError
from .._system.playbook import playbook_command
from .._system.service_names import GUARD, service_unit
from .._system.wait import wait_until

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._node.rpc import NodeClient
    from .._system.process import Runner
    from .._system.wait import Clock

_MAX_DISTANCE = 5
"""By how many blocks the Raft log and the block store of a member that is in sync may differ."""


class GuardError(HaError):
    """The guard could not prevent double-signing with the new binary."""


def require_working_guard(
    member: Member, node: NodeClient, run: Runner, clock: Clock, *, has_run: bool, allow_unguarded: bool, timeout: float
) -> list[str]:
    """Raise GuardError, or return a warning if the guard was not checked.

    A follower's log has what the leader wrote, so the new binary is fully checked only once it leads.
    """
    if has_run:
        return []  # the entries of a failed upgrade stay in the log, and must not prevent its undoing
    if skip_reason := _find_skip_reason(member, allow_unguarded, run):
        return [f"It was not checked whether the guard can read the Raft log of the new binary: {skip_reason}."]
    if problem := _wait_for_guard(member, node, timeout, clock):
        failure = "cannot read the Raft log"
    elif problem := guard_state.find_early_block(guard_state.guard_directory(member.unit)):
        failure = "has no time to check a new leader"
    else:
        return []
    raise GuardError(
        f"With the new binary, the guard on {member.name} {failure}, so it could not prevent double-signing: "
        f"{problem}. Upgrade the collection first, or accept that risk with -e evnode_allow_unguarded=true"
    )


def is_guard_blind(unit: str) -> bool:
    with contextlib.suppress(HaError):
        status = guard_state.read_status(guard_state.guard_directory(unit))
        return bool(status and status.raft_log_error)
    return True


def _find_skip_reason(member: Member, allow_unguarded: bool, run: Runner) -> str | None:
    """Return why the guard is not checked, or None if it is."""
    if allow_unguarded:
        return "evnode_allow_unguarded is set"
    service, directory = service_unit(GUARD, member.unit), guard_state.guard_directory(member.unit)
    if systemd.active_state(service, run=run) != "active":
        return f"{service} is not running"
    if not guard_state.read_status(directory) and not guard_state.read_height(directory, guard_state.LOGGED_HEIGHT):
        return f"{service} reports nothing about that log. Run {playbook_command('repair')} to upgrade it"
    return None


def _wait_for_guard(member: Member, node: NodeClient, timeout: float, clock: Clock) -> str | None:
    """Wait until the guard has read a new block in the node's Raft log. After a timeout, return what is wrong."""
    directory = guard_state.guard_directory(member.unit)
    first: int | None = None

    def find_problem() -> str | None:
        nonlocal first
        try:
            logged = guard_state.read_height(directory, guard_state.LOGGED_HEIGHT)
            first = logged if first is None else first
            status, height = guard_state.read_status(directory), int(node.state()["height"])
        except HaError as exc:
            return exc.message
        if status and status.raft_log_error:
            return status.raft_log_error
        # A log that the new binary no longer writes still ends with a recent block.
        if logged == first or abs(logged - height) > _MAX_DISTANCE:
            return f"the last block that it has read there is {logged}, and the node is at height {height}"
        return None

    result = wait_until(find_problem, lambda problem: not problem, timeout=timeout, interval=0.1, clock=clock)
    return t.cast("str | None", result.last)
