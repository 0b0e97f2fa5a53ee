# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Know whether the node still has its follower role, in which it cannot produce a block.

A follower that is elected keeps that role while it fetches missing blocks. Each role has its own RPC server, and the
follower's closes its connections before the leader's role begins. So the node has that role for as long as a connection
stays open on which it has responded as a follower. A growing Raft log proves nothing, because Raft runs before ev-node
takes a role.
"""

from __future__ import annotations

import contextlib
import select
import threading
import typing as t

from .._node import http_client
from .._system.host_port import join_address, split_address
from .._system.json_text import parse_json
from .._system.wait import SYSTEM_CLOCK, Clock

if t.TYPE_CHECKING:
    import socket
    from collections.abc import Callable

    from .._node.raft_store import LogTail

POLL_INTERVAL_S = 0.2
_RENEWAL_INTERVAL_S = 5.0  # a server closes idle connections
_TIMEOUT_S = 1.0
_MAX_AGE_S = _RENEWAL_INTERVAL_S + 2 * _TIMEOUT_S
"""A firewall that drops the renewal may also drop the end of the old connection."""


class FollowerRole:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds, and the other methods from any thread."""

    def __init__(self, rpc_address: str, read_tail: Callable[[], LogTail], clock: Clock = SYSTEM_CLOCK) -> None:
        self._url = f"http://{join_address(*split_address(rpc_address))}/raft/node"
        self._read_tail, self._clock = read_tail, clock
        self._lock = threading.Lock()
        self._connection: socket.socket | None = None
        self._connected_at = self._responded_at = 0.0
        self._asked_index = 0  # the last Raft index when the node did not respond as a Raft member
        self._leader_term = 0

    def is_active(self) -> bool:
        """Return whether it is certain that the node has its follower role."""
        return self._clock.monotonic() - self._responded_at <= _MAX_AGE_S and self.is_connected()

    def is_connected(self) -> bool:
        """Return whether the follower's server has not been seen to close. A leader that keeps it never produces."""
        with self._lock:
            # The server sends nothing more, so a readable connection is closed.
            return self._connection is not None and not select.select([self._connection], [], [], 0)[0]

    def poll(self) -> None:
        """Connect to the node if it may have become a follower, or if the connection is old."""
        tail, now = self._read_tail(), self._clock.monotonic()
        if self.is_active() and now - self._connected_at < _RENEWAL_INTERVAL_S:
            return
        # If the log does not grow, Raft may be off. ev-node then logs a stack trace for each request.
        if tail.last_index == self._asked_index or tail.term == self._leader_term:
            return
        connections: list[socket.socket] = []
        is_leader = None
        try:
            reply = http_client.request(self._url, timeout=_TIMEOUT_S, keep=connections.append)
            with contextlib.suppress(ValueError, AttributeError):
                is_leader = parse_json(reply.body).get("is_leader")
        except http_client.HttpError as exc:
            if exc.kind in ("refused", "timeout"):
                return
        if is_leader is not None:
            self._responded_at = now
        if is_leader is False:
            with self._lock:
                self._connection, connections = connections[0], [self._connection] if self._connection else []
            self._connected_at = now
        elif is_leader:
            self._leader_term = tail.term
        else:
            self._asked_index = tail.last_index
        for connection in connections:
            connection.close()
