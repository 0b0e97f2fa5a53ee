# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Transfer the leadership of a running cluster from this member to another one."""

from __future__ import annotations

import contextlib
import math
import typing as t

from .._member.drain import drain_clients, plan_drain
from .._node.raft_probe import RaftProbeError, query_member, trigger_election
from .._node.rpc import NodeClient, RpcError
from .._system import journal, systemd
from .._system.errors import HaError
from .._system.process import run as _run
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .restart import wait_until_caught_up

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner

_POLL_INTERVAL_S = 0.01
_IDLE_BLOCK_TIMES = 3
"""After this many block times without a block, the chain counts as idle."""
_ELECTION_TIMEOUT_S = 10
"""The successor starts its election immediately, and must have won it within this time."""


class TransferError(HaError):
    """Leadership was not transferred."""


def transfer_leadership(
    member: Member,
    *,
    check: bool = False,
    run: Runner = _run,
    clock: Clock = SYSTEM_CLOCK,
    client: NodeClient | None = None,
) -> bool:
    """Transfer leadership to ``member.successor``, and wait until this member has caught up as a follower.

    Return False if this member is not the leader.
    """
    node = client or NodeClient(member.profile["rpc_address"])
    if not _is_leader(node):
        return False
    if check:
        return True
    successor = next(other for other in member.others if other["name"] == member.successor)
    journal.append(member.journal, member.run, "relieving", {"successor": member.successor})
    # Until this node is a follower: it would lose the transactions that it accepts in the meantime.
    with drain_clients(plan_drain(member.profile, member.intake_ports), node, run, clock):
        index = _elect_successor(member, successor["raft_address"], node, clock)
        # A node exits when it loses leadership, and may hang. This restart kills it, and skips the restart delay.
        systemd.reset_failed(member.service, run=run)
        systemd.restart(member.service, run=run)
        height, seconds = wait_until_caught_up(member, index + 1, node, run, clock)
    journal.append(member.journal, member.run, "relieved", {"height": height, "seconds": round(seconds, 3)})
    return True


def _elect_successor(member: Member, address: str, node: NodeClient, clock: Clock) -> int:
    """Trigger an election on the successor, and return the last Raft index before it.

    The election is triggered right after a block. The leader appends nothing to its Raft log then, so the successor has
    the whole log and wins. It produces the next block two block times later, however early in that interval it is
    elected. An idle lazy chain appends nothing either, so a leader that produces no blocks is replaced without one.
    """
    block_time_s = float(member.profile.get("block_time_s") or 1)
    height = index = lag = 0
    grown_at, began_at = -math.inf, clock.monotonic()

    def can_elect_now() -> bool:
        nonlocal height, grown_at, index, lag
        newest, now = int(node.state()["height"]), clock.monotonic()
        if newest != height:
            height, grown_at = newest, now if height else grown_at  # the first block may be old
        index = query_member(member.me["raft_address"]).last_index
        lag = index - query_member(address).last_index
        is_idle = now - max(grown_at, began_at) > _IDLE_BLOCK_TIMES * block_time_s
        return lag <= 0 and (is_idle or now - grown_at < block_time_s / 2)

    try:
        wait_until(
            can_elect_now,
            bool,
            timeout=2 * _IDLE_BLOCK_TIMES * block_time_s + 2,
            interval=_POLL_INTERVAL_S,
            clock=clock,
        )
        if lag > 0:
            raise TransferError(
                f"Cannot transfer leadership to {member.successor}: its Raft log is {lag} entries behind. "
                f"{member.name} is still the leader. Wait until {member.successor} has caught up, and run the "
                "playbook again."
            )
        trigger_election(address)
    except (RpcError, RaftProbeError) as exc:
        raise TransferError(
            f"Cannot transfer leadership from {member.name} to {member.successor}: {exc.message}. Check the cluster "
            "with --tags status, and run the playbook again."
        ) from exc

    def is_replaced() -> bool:
        """Return whether the new leader has appended an entry. This node must not restart before that."""
        with contextlib.suppress(RaftProbeError):
            return not _is_leader(node) and query_member(address).last_index > index
        return False

    if not wait_until(is_replaced, bool, timeout=_ELECTION_TIMEOUT_S, interval=0.1, clock=clock).ok:
        raise TransferError(
            f"Leadership transfer from {member.name} to {member.successor} timed out: no new leader was found within "
            f"{_ELECTION_TIMEOUT_S} s. Check the cluster with --tags status, and run the playbook again."
        )
    return index


def _is_leader(node: NodeClient) -> bool:
    try:
        return bool((node.raft_node() or {}).get("is_leader"))
    except RpcError:
        return False
