# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Transfer the leadership of a running cluster from this member to another one."""

from __future__ import annotations

import contextlib
import typing as t

from .._drain.drain import plan_drain
from .._election.election import Transfer, TransferError
from .._member.member import Member
from .._node.rpc import NodeClient, RpcError, is_leader
from .._system import journal, systemd
from .._system.process import Runner
from .._system.process import run as _run
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .._types.transfer import TransferTimes
from .pending_restart import RestartRequest
from .restart import diagnose, wait_until_caught_up


class TransferResult(t.NamedTuple):
    """``changed`` is False if this member is not the leader."""

    changed: bool
    times: TransferTimes | None = None
    warnings: t.Sequence[str] = ()


def transfer_leadership(
    member: Member,
    request: RestartRequest,
    *,
    check: bool = False,
    run: Runner = _run,
    clock: Clock = SYSTEM_CLOCK,
    client: NodeClient | None = None,
) -> TransferResult:
    """Transfer leadership to ``request.successor``, and wait until this member has caught up as a follower."""
    node = client or NodeClient(member.profile["rpc_address"])
    if not is_leader(node):
        return TransferResult(False)
    if check:
        return TransferResult(True)
    transfer = Transfer(member, node, clock, has_new_binary=bool(request.program_sha256))
    # Until this node is a follower: it would lose the transactions that it accepts in the meantime.
    with transfer.drain(plan_drain(member.profile, member.intake_ports, stops_client=False), run):
        index = transfer.elect_successor(request.successor)
        # A node exits when it loses leadership, and may hang. This restart kills it, and skips the restart delay.
        systemd.reset_failed(member.service, run=run)
        systemd.restart(member.service, run=run)
        height, seconds = wait_until_caught_up(member, index + 1, node, run, clock, timeout=request.timeout)
    journal.append(member.journal, member.run, "relieved", {"height": height, "seconds": round(seconds, 3)})
    return TransferResult(True, transfer.measure(), transfer.warnings)


def require_leading(member: Member, timeout: float, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> None:
    """Raise TransferError unless this member produces two more blocks as the leader."""
    node, heights = NodeClient(member.profile["rpc_address"]), set()

    def is_decided() -> bool:
        with contextlib.suppress(RpcError):
            heights.add(node.state()["height"])
        return len(heights) > 2 or not is_leader(node)

    waited = wait_until(is_decided, bool, timeout=2 * timeout, interval=0.1, clock=clock)
    if not waited.ok or not is_leader(node):
        cause = diagnose(member, waited.elapsed + 2 * timeout, run)
        raise TransferError(f"{member.name} did not produce blocks as the leader; {cause}")
