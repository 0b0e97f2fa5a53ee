# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Kill a former leader that hangs in its shutdown while no block is produced, sooner than ``hung_shutdown`` would.

Its ports still accept connections, so the next leader waits for it, and it is missing from the quorum. It would exit
anyway, and the guard has flushed its databases.
"""

from __future__ import annotations

import logging
import typing as t
from collections.abc import Callable

from .._facts.raft_peers import query_members
from .._node.raft_probe import RaftProbeError, has_no_leader, query_member
from .._node.rpc import NodeClient, RpcError
from .._system.wait import SYSTEM_CLOCK, Clock

if t.TYPE_CHECKING:
    from .config import GuardConfig
    from .node_process import NodeProcess

POLL_INTERVAL_S = 0.5
_MIN_TIMEOUT_S, _TIMEOUT_BLOCKS = 3.0, 3
"""A new leader needs two block times for its first block."""
_MAX_POLL_S = 2.0
"""The longest time that one poll counts for. If the whole host was suspended, the node is not at fault."""
_ENTRIES_PER_BLOCK = 3
_QUERY_TIMEOUT_S = 0.5

logger = logging.getLogger(__name__)


class DeposedLeaderMonitor:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds. ``led_term`` returns the last term that the node has won."""

    def __init__(
        self,
        config: GuardConfig,
        process: NodeProcess,
        led_term: Callable[[], int],
        is_flushed: Callable[[], bool],
        clock: Clock = SYSTEM_CLOCK,
    ) -> None:
        self._config, self._process, self._led_term, self._is_flushed = config, process, led_term, is_flushed
        self._node, self._clock = NodeClient(config.rpc_address, timeout=1.0), clock
        self._term = self._pid = 0
        self._is_exiting, self._hung_s, self._polled_at = False, 0.0, clock.monotonic()
        self._position = (0, 0)
        """The term and the index of the other members at their last block or election."""

    def poll(self) -> None:
        was_exiting = self._is_exiting
        since = self._polled_at if was_exiting else self._clock.monotonic()
        # Its Raft can win again while the rest of it hangs.
        if not was_exiting and self._term != self._led_term():
            self._term, self._pid = self._led_term(), self._process.find()
        self._is_exiting = self._is_same_process() and self._has_stepped_down()
        if was_exiting and not self._is_exiting and not self._is_same_process():
            self._term = self._led_term()  # so that the next process does not inherit that victory
        is_hung = self._is_exiting and self._are_others_stalled()
        self._polled_at = self._clock.monotonic()
        if not is_hung:
            self._hung_s = 0.0
            return
        self._hung_s += min(self._polled_at - since, _MAX_POLL_S)
        is_due = self._hung_s >= max(_MIN_TIMEOUT_S, _TIMEOUT_BLOCKS * self._config.block_time_s)
        if is_due and self._is_flushed() and self._is_same_process() and self._process.kill(self._pid):
            self._pid = 0
            logger.warning("Killed the node: it hung after it had stepped down, and no block was being produced.")

    def _is_same_process(self) -> bool:
        return bool(self._pid) and self._pid == self._process.find_known() and self._config.is_raft_mode()

    def _has_stepped_down(self) -> bool:
        """A node that is only slow may still lead. One that has declined the leader's role serves both ports."""
        try:
            role = self._node.raft_node()
            if not role or role["is_leader"]:
                return False
        except RpcError as exc:
            if exc.kind != "refused":
                return False
            role = None
        address = self._config.raft_address
        try:
            member = query_member(address, timeout=_QUERY_TIMEOUT_S)
            return not role and (member.term != self._term or has_no_leader(address, member.node_id))
        except RaftProbeError:
            return True

    def _are_others_stalled(self) -> bool:
        """Members that do not respond count as stalled, because they may hang in the same way."""
        positions = [
            (member.term, member.last_index) for member in query_members(self._config.others, _QUERY_TIMEOUT_S)
        ]
        (term, index), (earlier_term, earlier_index) = max(positions, default=self._position), self._position
        has_block = term == earlier_term and index >= earlier_index + _ENTRIES_PER_BLOCK
        if has_block or term != earlier_term:
            self._position = term, index
        return not has_block
