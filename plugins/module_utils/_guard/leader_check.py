# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a new leader from signing a height that its predecessor has already signed.

Once per term, before the leader's first block, the node's Raft log is compared with its block store. ``rule`` decides
what to do about a missing block.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import json
import logging
import math
import typing as t

from .._member.guard_state import LOGGED_HEIGHT, UNGUARDED_HEIGHT
from .._node.raft_probe import query_member, trigger_election
from .._node.raft_store import LogTail, RaftStoreError, blocks, last_transaction, last_write, read_tail
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.trusted_path import TrustedPath, join
from .._system.wait import SYSTEM_CLOCK, Clock
from .node_process import NodeProcess
from .rule import MAX_INTERVENTIONS, Leadership, Step, next_step

if t.TYPE_CHECKING:
    from .config import GuardConfig

ROLE_POLL_INTERVAL_S = 1.0
_MAX_POLL_INTERVAL_S = 0.05
_MIN_POLLS_PER_BLOCK = 20
_NODE_CHECK_DONE, _LAST_MOMENT = 0.45, 0.85
"""Fractions of a block time after an election: ev-node's own check is over, and its first block is imminent."""
_MIN_NODE_CHECK_S = 0.15
_RPC_TIMEOUT = 0.2
"""Fraction of a block time. Short, because ev-node drops requests when it becomes the leader."""
_MIN_BLOCKS_AFTER_COMPACTION = 20
"""A compacted Raft log has at least this many blocks. ev-node keeps about sixty or more."""
_GIVE_UP_BLOCK_TIMES = 10
"""How long after an election a node that does not respond is still polled."""
_PROBE_TIMEOUT_S = 1.0

logger = logging.getLogger(__name__)


class Peers:
    """The other members. Requests run in the background, so an unresponsive member delays nothing."""

    def __init__(self, addresses: t.Sequence[str]) -> None:
        self._addresses = addresses
        self._pool = concurrent.futures.ThreadPoolExecutor(2 * len(addresses) or 1)
        self._requests: dict[str, concurrent.futures.Future[int]] = {}

    def poll_last_indexes(self) -> dict[str, int]:
        """Return the last Raft index of each member that has responded since the previous call, and query again."""
        indexes = {}
        for address in self._addresses:
            request = self._requests.get(address)
            if request and not request.done():
                continue
            if request and not request.exception():
                indexes[address] = request.result()
            self._requests[address] = self._pool.submit(_query_last_index, address)
        return indexes

    def request_election(self, address: str) -> None:
        """Ask a member to start an election."""
        self._pool.submit(trigger_election, address, timeout=_PROBE_TIMEOUT_S, has_log=True)


def _query_last_index(address: str) -> int:
    return query_member(address, timeout=_PROBE_TIMEOUT_S).last_index


class LeaderCheck:
    """Checks each term in which the local node leads. Call ``poll`` every ``interval_s`` seconds."""

    def __init__(
        self,
        config: GuardConfig,
        *,
        peers: Peers | None = None,
        node: NodeClient | None = None,
        process: NodeProcess | None = None,
        clock: Clock = SYSTEM_CLOCK,
    ) -> None:
        self._config, self._clock = config, clock
        self._peers = peers or Peers(config.others)
        rpc_timeout_s = min(_PROBE_TIMEOUT_S, _RPC_TIMEOUT * config.block_time_s)
        self._node = node or NodeClient(config.rpc_address, timeout=rpc_timeout_s)
        self._process = process or NodeProcess(config.raft_port, config.service)
        self.interval_s = min(_MAX_POLL_INTERVAL_S, config.block_time_s / _MIN_POLLS_PER_BLOCK)
        self._changes, self._newest = -1, LogTail()
        self._last_write: tuple[int, int, int] | None = None
        self._is_readable = True
        self._term, self._is_done, self._is_transfer_requested = -1, True, False
        self._is_suspect = False  # whether the leader of this term lacks a block, as far as is known
        self._wait_reason: str | None = None  # why the check of this term is not done yet
        self._indexes: dict[str, int] = {}
        # The last poll before the term, and the first one that saw it: the term began between them.
        self._began_at = self._seen_at = self._polled_at = clock.monotonic()
        self._followed_at = -math.inf  # when the node last responded as a follower
        self._role_index = 0  # the last Raft index when the node last reported its role
        self._refused_at = -math.inf  # when the RPC port was last found closed

    def poll(self) -> None:
        """Read the Raft log, and intervene if this node is a new leader that lacks a block."""
        previous, self._polled_at = self._polled_at, self._clock.monotonic()
        self._read_log()
        newest = self._newest
        if newest.term != self._term:
            # A term that began before the guard started is checked by its log only, and only before its first block.
            is_first = self._term < 0
            self._term, self._began_at, self._seen_at, self._indexes = newest.term, previous, self._polled_at, {}
            self._is_done = is_first and (newest.has_block or not self._is_readable)
            self._is_transfer_requested, self._is_suspect, self._wait_reason = False, False, None
        if self._is_done:
            return
        if newest.has_block:
            self._alert_if_unchecked()
            self._is_done = True
            return
        # Before it is known who leads, because the responses take two round trips.
        self._indexes.update(self._peers.poll_last_indexes())
        self._is_done = self._check_term()

    def poll_role(self) -> None:
        """Record whether the node runs as a follower. Call this every ``ROLE_POLL_INTERVAL_S``, in another thread."""
        asked_at, last_index = self._clock.monotonic(), self._newest.last_index
        if last_index == self._role_index:
            return  # Raft may be off, and ev-node then logs a stack trace for each request
        with contextlib.suppress(HaError):
            role = self._node.raft_node()
            self._role_index = last_index
            if role and not role["is_leader"]:
                self._followed_at = asked_at

    def _read_log(self) -> None:
        """Read the end of the Raft log if it has changed."""
        before, self._last_write = self._last_write, last_write(self._config.raft_log)
        if before and before == self._last_write:
            return
        try:
            number = last_transaction(self._config.raft_log)
            if number != self._changes:
                newest = read_tail(self._config.raft_log)
                if newest.height != self._newest.height:
                    self._publish_height(LOGGED_HEIGHT, newest.height)
                self._newest, self._changes = newest, number
            self._is_readable = True
        except RaftStoreError as exc:
            was_readable, self._is_readable = self._is_readable, False
            self._changes, self._last_write = -1, None
            with contextlib.suppress(HaError):
                member = query_member(self._config.raft_address, timeout=_PROBE_TIMEOUT_S)
                if member.term > self._newest.term:
                    self._newest = LogTail(member.term, member.last_index, member.last_index)
            if was_readable:
                logger.error(
                    "ALERT: Cannot read the Raft log, so the guard cannot check whether a new leader has all blocks: "
                    "%s",
                    exc.message,
                )

    def _alert_if_unchecked(self) -> None:
        """Alert if this member has produced the first block of a term before the check was done."""
        with contextlib.suppress(HaError):
            if (self._node.raft_node() or {}).get("is_leader"):
                logger.error(
                    "ALERT: This member produced its first block as leader before the guard finished checking it. "
                    "Run --tags verify to check for a fork. %s",
                    self._wait_reason or "",
                )

    def _check_term(self) -> bool:
        """Take the next step for a term that has no block yet. Return whether its check is done."""
        now, block_time_s = self._polled_at, self._config.block_time_s
        is_node_check_done = now - self._seen_at >= max(_NODE_CHECK_DONE * block_time_s, _MIN_NODE_CHECK_S)
        if self._is_suspect and not is_node_check_done:
            return False
        try:
            role = self._node.raft_node()
            if not role:
                raise RpcError("empty", "The node closed the connection without a response")
            if not role["is_leader"] or role["node_id"] != self._config.node_id:
                return True
            height = int(self._node.state()["height"])
            interventions = len(self._read_ended_terms(height + 1) - {self._term})
            is_proven = bool(interventions) and self._is_readable and self._is_proven(height)
        except HaError as exc:
            self._wait_reason = exc.message
            if isinstance(exc, RpcError) and exc.kind == "refused":
                self._refused_at = now
            # ev-node drops requests when it becomes the leader, but a node that is down is not polled forever.
            return now - self._seen_at > _GIVE_UP_BLOCK_TIMES * block_time_s
        missing = self._newest.height - height
        if self._is_readable and missing > 1 and self._is_running_as_follower():
            return False  # a former follower fetches that many blocks before it leads, or transfers leadership
        lacks_block = missing > 0 if self._is_readable else None
        if lacks_block is False:
            return True
        self._is_suspect = True
        holders = {address: index for address, index in self._indexes.items() if index >= self._newest.first_index}
        step = next_step(
            Leadership(
                lacks_block,
                holders=len(holders),
                quorum=(len(self._config.others) + 1) // 2 + 1,
                is_node_check_done=is_node_check_done,
                is_last_moment=is_node_check_done and now - self._began_at >= _LAST_MOMENT * block_time_s,
                is_transfer_requested=self._is_transfer_requested,
                interventions=interventions,
                is_proven=is_proven,
            )
        )
        reason = (
            f"This member is the leader at height {height}, but its Raft log already has block {self._newest.height}."
            if lacks_block
            else "This member is the leader, but its Raft log cannot be read."
        )
        if step is Step.WAIT:
            self._wait_reason = f"{reason} {len(holders)} other members have the first entry of its term."
            return False
        if step is Step.LEAD:
            self._alert_unguarded(reason, height + 1)
            return True
        return self._intervene(step, reason, height + 1, max(holders, key=lambda address: holders[address]))

    def _is_running_as_follower(self) -> bool:
        """Return whether this process was a follower before its election, and still has that role.

        Only a response on the RPC port proves it. A growing log does not, because Raft runs before ev-node takes a
        role. A follower keeps that port open until it has caught up. So if the port was closed since, the node starts
        as a producer, however far behind.
        """
        return self._refused_at < self._followed_at and self._process.age_s() > self._polled_at - self._followed_at

    def _alert_unguarded(self, reason: str, height: int) -> None:
        """Report, in the journal and for an alert, that the leader may sign ``height`` again."""
        self._publish_height(UNGUARDED_HEIGHT, height)
        logger.error(
            "ALERT: %s This member remains the leader and may double-sign block %d. Run --tags verify to check for a "
            "fork.",
            reason,
            height,
        )

    def _publish_height(self, name: str, height: int) -> None:
        with contextlib.suppress(HaError):
            write_atomic(join(self._config.directory, name), str(height).encode(), mode=0o644)

    def _intervene(self, step: Step, reason: str, height: int, successor: str) -> bool:
        """Transfer leadership, after killing the node if the step says so. Return whether the check is done."""
        try:
            # Recorded first, so that a guard that crashes afterwards does not intervene twice.
            record = {"height": height, "terms": sorted(self._read_ended_terms(height) | {self._term})}
            write_atomic(self._record, json.dumps(record).encode(), mode=0o644)
        except HaError as exc:
            self._alert_unguarded(f"{reason} The guard cannot save its state: {exc.message}.", height)
            return True
        if step is Step.KILL and not self._process.kill():
            self._alert_unguarded(f"{reason} The node's process was not found or could not be killed.", height)
            return True
        self._is_transfer_requested = True
        self._peers.request_election(successor)
        killed = "The node was killed, and " if step is Step.KILL else ""
        logger.warning("%s %s%s was asked to take over leadership.", reason, killed, successor)
        return step is Step.KILL

    @property
    def _record(self) -> TrustedPath:
        return join(self._config.directory, "ended.json")

    def _read_ended_terms(self, height: int) -> set[int]:
        """Return the terms in which the guard has intervened at this height."""
        try:
            record = json.loads(read_bytes(self._record) or b"{}")
            return set(map(int, record["terms"])) if record and record["height"] == height else set()
        except (HaError, ValueError, LookupError, TypeError):
            return set(range(-MAX_INTERVENTIONS, 0))  # unknown, so assume that the limit is reached

    def _is_proven(self, height: int) -> bool:
        """Return whether the node itself confirms that it lacks a block.

        The log must have the node's newest block too, to the nanosecond, or begin with later ones, and the node must
        not know a next one. So no single bug, in the log reader for example, passes for a proof.
        """
        if not self._is_in_log(height, self._node.block(height)["time_ns"]):
            return False
        try:
            self._node.block(height + 1)
        except RpcError as exc:
            if exc.kind != "not_found":
                raise
            return True
        return False

    def _is_in_log(self, height: int, time_ns: int) -> bool:
        """Return whether the log has this block, or had it before a compaction, which leaves many later ones."""
        later = 0
        for logged in blocks(self._config.raft_log):
            if logged[0] <= height:
                return logged == (height, time_ns)
            later += 1
        return later >= _MIN_BLOCKS_AFTER_COMPACTION
