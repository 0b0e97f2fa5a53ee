# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask the local node for its role and height in one Raft term, without ever waiting long.

The guard has only milliseconds on a fast chain. So requests run in the background: a slow response still counts when it
arrives, and a request that ev-node drops at its change of role does not hold up the next one.
"""

from __future__ import annotations

import concurrent.futures
import math
import typing as t

from .._node.raft_probe import RaftPortClosedError, has_leader, has_no_leader, query_member
from .._node.raft_store import STABLE, read_vote
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError
from .._system.trusted_path import join, parent

if t.TYPE_CHECKING:
    from .._system.wait import Clock
    from .config import GuardConfig

TIMEOUT_S = 1.0
MAX_PENDING = 8
"""The limit for unanswered requests to each of the two ports."""
_WAIT = 0.15
"""How long one poll waits for a response, as a fraction of the block time."""

Submit = t.Callable[[t.Callable[[], None]], "concurrent.futures.Future[None]"]


class NodeQueries:
    """The responses of the node in one term. Other threads set the attributes."""

    def __init__(self, config: GuardConfig, term: int, node: NodeClient, submit: Submit, clock: Clock) -> None:
        self._config, self._term, self._node, self._submit, self._clock = config, term, node, submit, clock
        self._wait_s = min(TIMEOUT_S, _WAIT * config.block_time_s)
        self._pending: dict[t.Callable[[], None], list[concurrent.futures.Future[None]]] = {}
        self._responses = 0
        self.has_led = False
        """Whether the node is known to have won this term."""
        self.cannot_lead = False
        """Whether it is certain that the node does not lead, or no longer leads, in this term."""
        self.height: int | None = None
        self.refused_at = -math.inf
        """The last time at which its RPC port was closed. A role begins by opening that port."""

    def poll(self) -> None:
        """Ask the RPC port, and the Raft port if that brings no response."""
        deadline, responses = self._clock.monotonic() + self._wait_s, self._responses
        self._request(self._query_rpc_port, deadline)
        if self._responses == responses:
            self._request(self._query_raft_port, deadline)

    def may_have_won(self) -> bool:
        """Return False if the node's last vote shows that it cannot lead in this term. This needs no response."""
        try:
            term, candidate = read_vote(join(parent(self._config.raft_log), STABLE))
        except HaError:
            return True
        return term == self._term and candidate not in self._config.others

    def _request(self, query: t.Callable[[], None], deadline: float) -> None:
        pending = self._pending[query] = [request for request in self._pending.get(query, []) if not request.done()]
        if len(pending) < MAX_PENDING:
            pending.append(self._submit(query))
        timeout = max(0.0, deadline - self._clock.monotonic())
        concurrent.futures.wait(pending, timeout, concurrent.futures.FIRST_COMPLETED)

    def _query_rpc_port(self) -> None:
        asked_at = self._clock.monotonic()
        try:
            role = self._node.raft_node()
            if not role:
                return
            if role["is_leader"] and role["node_id"] == self._config.node_id:
                self.has_led = True
                height = int(self._node.state()["height"])
                self.height = max(height, self.height or 0)  # responses can overtake each other
            else:
                self.cannot_lead = True
            self._responses += 1
        except RpcError as exc:
            if exc.kind == "refused":
                self.refused_at = max(self.refused_at, asked_at)

    def _query_raft_port(self) -> None:
        address, node_id = self._config.raft_address, self._config.node_id
        try:
            member = query_member(address, timeout=TIMEOUT_S)
            if member.node_id != node_id or member.term != self._term:
                self.cannot_lead = True
            elif not self.has_led:  # once only, because Raft logs a warning for each pre-vote that it rejects
                follows_itself = has_leader(address, node_id, member.address, timeout=TIMEOUT_S)
                if follows_itself and not has_no_leader(address, node_id, timeout=TIMEOUT_S):
                    self.has_led = True
                else:
                    self.cannot_lead = True
        except HaError as exc:
            # A process that has exited cannot lead in the same term again.
            if isinstance(exc, RaftPortClosedError):
                self.cannot_lead = True
