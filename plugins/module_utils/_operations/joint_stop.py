# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop the nodes of all members after the same block, and find out which one that is.

Every host runs this at about the same time. The leader stops first, between two blocks, which starts an election. The
followers stop when they see its term, before the winner's first block. If they stopped first, the last one to do so
could get more blocks than the others. A stopped node cannot be asked for its height, so it is polled until it exits.
"""

from __future__ import annotations

import contextlib
import typing as t
from concurrent.futures import ThreadPoolExecutor

from .._node.da_progress import submitted_height
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until

_POLL_INTERVAL_S = 0.02
_HEAD_START_S = 2.0
"""For the followers, because Ansible does not start a task on all hosts at the same moment."""
_BLOCK_TIMEOUT_S = 2.0
_ELECTION_TIMEOUT_S = 12.0
"""The run may be unable to reach the leader."""
_MAX_REPLICATION_S = 0.4


class Head(t.NamedTuple):
    """The newest block that a node has reported, and the newest one that was submitted to the DA layer."""

    height: int | None = None
    hash: str | None = None
    next_proposer: str | None = None
    submitted: int | None = None


class JointStop:
    """``read_term`` and ``read_logged`` return the node's Raft term, and the highest block in its Raft log."""

    def __init__(
        self,
        node: NodeClient,
        read_term: t.Callable[[], int],
        read_logged: t.Callable[[], int],
        clock: Clock = SYSTEM_CLOCK,
    ) -> None:
        self._node, self._read_term, self._read_logged, self._clock = node, read_term, read_logged, clock
        self._head = Head()

    def wait_for_turn(self, block_time_s: float) -> None:
        """Return when this node should stop. That is at once if it has no Raft role, or does not respond."""
        with contextlib.suppress(HaError):
            term, role = self._read_term(), self._node.raft_node()
            if role and role["is_leader"]:
                self._clock.sleep(_HEAD_START_S)
                height = self._poll()
                self._wait(lambda stored: stored > height, _BLOCK_TIMEOUT_S)
                self._clock.sleep(min(block_time_s / 2, _MAX_REPLICATION_S))
            elif role:
                self._wait(lambda _stored: self._read_term() > term, _ELECTION_TIMEOUT_S)
                self._wait(lambda stored: stored >= self._read_logged(), _BLOCK_TIMEOUT_S)

    def stop(self, stop_unit: t.Callable[[], None]) -> Head:
        """``stop_unit`` needs a timeout of its own."""
        self._poll()
        with ThreadPoolExecutor(1) as pool:
            stopping = pool.submit(stop_unit)
            while not stopping.done():
                self._poll()
                self._clock.sleep(_POLL_INTERVAL_S)
            stopping.result()
        return self._head

    def _wait(self, is_done: t.Callable[[int], bool], timeout_s: float) -> None:
        wait_until(self._poll, is_done, timeout=timeout_s, interval=_POLL_INTERVAL_S, clock=self._clock)

    def _poll(self) -> int:
        with contextlib.suppress(RpcError):
            height = self._node.poll_height()
            if height != self._head.height:
                self._head = self._head._replace(height=height, hash=None)
            if not self._head.hash:
                proposer, submitted = self._node.state()["next_proposer"], submitted_height(self._node)
                self._head = Head(height, self._node.hash_of(height), proposer, submitted)
        return self._head.height or 0
