# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move the leadership of a running cluster from this member to another one."""

from __future__ import annotations

import contextlib
import math
import shutil
import typing as t

from .._node.raft_probe import RaftProbeError, query_member, trigger_election
from .._node.rpc import NodeClient, RpcError
from .._system import journal, systemd
from .._system.errors import HaError
from .._system.process import run as _run
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .restart import await_growth, clients_kept_out

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner

_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
_POLL_S = 0.01
_IDLE_BLOCK_TIMES = 3
"""How many block times without a block show that none is on its way."""
_ELECTION_S = 10
"""Seconds within which the successor has to be elected. It stands for election at once."""


class LeadError(HaError):
    """The leadership did not move; the message says why."""


def relieve(
    member: Member,
    *,
    check: bool = False,
    run: Runner = _run,
    clock: Clock = SYSTEM_CLOCK,
    client: NodeClient | None = None,
) -> bool:
    """Have ``member.successor`` lead instead of this member, and wait until this one follows.

    Return False where this member does not lead.
    """
    node = client or NodeClient(member.profile["rpc_address"])
    if not _leads(node):
        return False
    if check:
        return True
    successor = next(other for other in member.others if other["name"] == member.successor)
    journal.append(member.journal, member.run, "relieving", {"successor": member.successor})
    with contextlib.ExitStack() as stack:
        ports = member.intake_ports or (member.profile["client_ports"] if shutil.which("nft", path=_PATH) else ())
        if ports:
            # Until this node follows, since it would lose what it accepts and cannot put into a block any more.
            stack.enter_context(clients_kept_out(member._replace(intake_ports=ports), node, run, clock))
        index = _call_election(member, successor["raft_address"], node, clock)
        # Its process ends by itself, and may hang. A restart ends that, and is quicker than the unit's own one.
        systemd.reset_failed(member.service, run=run)
        systemd.restart(member.service, run=run)
        height, seconds = await_growth(member, index + 1, node, run, clock)
    journal.append(member.journal, member.run, "relieved", {"height": height, "seconds": round(seconds, 3)})
    return True


def _call_election(member: Member, address: str, node: NodeClient, clock: Clock) -> int:
    """Have the successor stand for election, and return the index of the Raft log until then.

    The moment is right after a block. The leader adds nothing to its Raft log then, so the successor has all of it and
    gets the votes, and it makes the next block two block times later, however early in that time it is elected. An idle
    lazy chain adds nothing either, and a leader that makes no block is relieved without waiting for one.
    """
    block_time_s = float(member.profile.get("block_time_s") or 1)
    height = index = lag = 0
    grown_at, began_at = -math.inf, clock.monotonic()

    def is_time() -> bool:
        nonlocal height, grown_at, index, lag
        newest, now = int(node.state()["height"]), clock.monotonic()
        if newest != height:
            height, grown_at = newest, now if height else grown_at  # the first one may be of any age
        index = query_member(member.me["raft_address"]).last_index
        lag = index - query_member(address).last_index
        is_idle = now - max(grown_at, began_at) > _IDLE_BLOCK_TIMES * block_time_s
        return lag <= 0 and (is_idle or now - grown_at < block_time_s / 2)

    try:
        wait_until(is_time, bool, timeout=2 * _IDLE_BLOCK_TIMES * block_time_s + 2, interval=_POLL_S, clock=clock)
        if lag > 0:
            raise LeadError(
                f"Cannot transfer leadership to {member.successor}: its Raft log is {lag} entries behind. "
                f"{member.name} is still the leader. Wait until {member.successor} has caught up, and run the "
                "playbook again."
            )
        trigger_election(address)
    except (RpcError, RaftProbeError) as exc:
        raise LeadError(
            f"Cannot transfer leadership from {member.name} to {member.successor}: {exc.message}. Check the cluster "
            "with --tags status, and run the playbook again."
        ) from exc

    def is_replaced() -> bool:
        """Tell whether a member has added an entry as the next leader, which this one must not precede."""
        with contextlib.suppress(RaftProbeError):
            return not _leads(node) and query_member(address).last_index > index
        return False

    if not wait_until(is_replaced, bool, timeout=_ELECTION_S, interval=0.1, clock=clock).ok:
        raise LeadError(
            f"Leadership transfer from {member.name} to {member.successor} timed out: no new leader was found within "
            f"{_ELECTION_S} s. Check the cluster with --tags status, and run the playbook again."
        )
    return index


def _leads(node: NodeClient) -> bool:
    try:
        return bool((node.raft_node() or {}).get("is_leader"))
    except RpcError:
        return False
