# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Have another member elected in place of this leader, at a moment at which it has the whole Raft log."""

from __future__ import annotations

import contextlib
import functools
import math
import time
import typing as t

from .._node.raft_probe import RaftProbeError, query_member, trigger_election
from .._node.rpc import NodeClient, RpcError
from .._system import journal
from .._system.errors import HaError
from .._system.playbook import playbook_command
from .._system.wait import Clock, wait_until
from .da_window import DaWindow
from .member import Member

_POLL_INTERVAL_S = 0.01
_IDLE_BLOCK_TIMES = 3
"""After this many block times without a block, the chain counts as idle."""
_ELECTION_TIMEOUT_S = 10
"""The successor starts its election immediately, and must have won it within this time."""
_DA_WINDOW_TIMEOUT_S = 8.0
"""The client ports are closed meanwhile, and a leader that submits without a pause leaves no window."""
_DA_WINDOW_MAX_BLOCK_TIME_S = 2.0
"""With slower blocks, that wait, the drain and the election could take longer than the proxy holds requests."""
_FAST_BLOCK_TIMEOUT_S = 2.5
"""All blocks may be slow, and self-repair has to stop the node before the next member's turn."""


class TransferError(HaError):
    """Leadership was not transferred."""


def elect_successor(
    member: Member,
    node: NodeClient,
    clock: Clock,
    *,
    max_wait_s: float = _DA_WINDOW_TIMEOUT_S,
    last_check: t.Callable[[], object] = lambda: None,
    skips_slow_blocks: bool = False,
) -> int:
    """Trigger an election on the successor, and return the last Raft index before it.

    The election is triggered right after a block. The leader appends nothing to its Raft log then, so the successor has
    the whole log and wins. It produces the next block two block times later, however early in that interval it is
    elected. An idle lazy chain appends nothing either, so a leader that produces no blocks is replaced without one.

    It first waits up to ``max_wait_s`` for a block after which the successor has read all DA submissions.
    ``last_check`` runs after that wait, and can cancel the transfer by raising.

    The leader starts a block one block time after the start of the previous one, so a slow block leaves little time.
    ``skips_slow_blocks`` waits briefly for a fast one, even if that misses the gap between DA submissions.
    """
    address = next(other["raft_address"] for other in member.others if other["name"] == member.successor)
    journal.append(member.journal, member.run, "relieving", {"successor": member.successor})
    block_time_s = member.block_time_s
    height = index = lag = 0
    grown_at, began_at = -math.inf, clock.monotonic()
    # Every binary waits until the last block is a block time old, which would hide a new one that waits no longer.
    min_age_s = block_time_s / 4 if member.program_sha256 else 0.0
    window = DaWindow(node, block_time_s, float(member.profile.get("da_block_time_s") or 0))
    read_timestamp = functools.lru_cache(maxsize=1)(lambda height: node.block(height)["time_ns"] / 1e9)

    def is_idle() -> bool:
        return clock.monotonic() - max(grown_at, began_at) > _IDLE_BLOCK_TIMES * block_time_s

    def can_elect_now() -> bool:
        nonlocal height, grown_at, index, lag
        newest, now = int(node.state()["height"]), clock.monotonic()
        if newest != height:
            height, grown_at = newest, now if height else grown_at  # the first block may be old
        index = query_member(member.me["raft_address"]).last_index
        lag = index - query_member(address).last_index
        return lag <= 0 and (is_idle() or min_age_s <= now - grown_at < block_time_s / 2)

    def can_elect_early() -> bool:
        # This host's clock has set the timestamp.
        return can_elect_now() and (is_idle() or read_timestamp(height) + block_time_s / 2 > time.time())

    def wait_for(condition: t.Callable[[], bool], timeout: float) -> bool:
        return wait_until(condition, bool, timeout=timeout, interval=_POLL_INTERVAL_S, clock=clock).ok

    try:
        wait_for(
            lambda: can_elect_now() and (is_idle() or window.is_open(height)),
            timeout=min(max_wait_s, _DA_WINDOW_TIMEOUT_S if block_time_s <= _DA_WINDOW_MAX_BLOCK_TIME_S else 0),
        )
        polled_at = clock.monotonic()
        last_check()
        if clock.monotonic() - polled_at > block_time_s / 2 and node.state()["height"] != height:
            height, began_at = 0, clock.monotonic()  # a block from the meantime may be old
        if not (skips_slow_blocks and wait_for(can_elect_early, _FAST_BLOCK_TIMEOUT_S)):
            if skips_slow_blocks and not is_idle():
                grown_at, began_at = -math.inf, clock.monotonic()  # the best moment left is right after the next block
            wait_for(can_elect_now, 2 * _IDLE_BLOCK_TIMES * block_time_s + 2)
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
            f"with {playbook_command('status')} and run the playbook again."
        ) from exc
    # A rollback measures the downtime of its transfers from this height.
    journal.append(member.journal, member.run, "transferring", {"height": height})

    def is_replaced() -> bool:
        """Return whether the new leader has appended an entry. This node must not restart before that."""
        with contextlib.suppress(RaftProbeError):
            return not is_leader(node) and query_member(address).last_index > index
        return False

    if not wait_until(is_replaced, bool, timeout=_ELECTION_TIMEOUT_S, interval=0.1, clock=clock).ok:
        raise TransferError(
            f"Leadership transfer from {member.name} to {member.successor} timed out: no new leader was found within "
            f"{_ELECTION_TIMEOUT_S} s. Check the cluster with {playbook_command('status')} and run the playbook again."
        )
    return index


def is_leader(node: NodeClient) -> bool:
    try:
        return bool((node.raft_node() or {}).get("is_leader"))
    except RpcError:
        return False
