# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect that a cluster has stopped producing blocks, from a host whose own node is stopped.

The other members' RPC ports may listen on loopback only, so this reads the length of their Raft logs.
"""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Iterator, Mapping

from .._facts.raft_peers import query_peers
from .._node.quorum import quorum
from .._system.wait import SYSTEM_CLOCK, Clock

_POLL_INTERVAL_S = 1.0
_NO_QUORUM_TIMEOUT_S = 5.0
_STALL_TIMEOUT_S = 15.0  # longer than a failover
_ENTRIES_PER_BLOCK = 3  # two barriers and the block


class ProgressMonitor:
    """``peers``: the Raft addresses of all other members, by node ID."""

    def __init__(self, peers: Mapping[str, str], block_interval_s: float, clock: Clock = SYSTEM_CLOCK) -> None:
        self._peers, self._clock = peers, clock
        self._quorum = quorum(len(peers) + 1)
        self._stall_timeout_s = _STALL_TIMEOUT_S + 2 * block_interval_s
        self._term = self._index = 0
        self._quorum_at = self._block_at = clock.monotonic()

    def has_quorum(self) -> bool:
        return len(query_peers(self._peers)) >= self._quorum

    def poll(self) -> str | None:
        """Return why the cluster needs this member back, None while it is producing blocks."""
        logs = sorted(((peer.last_index, peer.term) for peer in query_peers(self._peers)), reverse=True)
        now = self._clock.monotonic()
        if len(logs) >= self._quorum:
            self._quorum_at = now
            index, term = logs[self._quorum - 1]
            if term != self._term:  # elections add entries too
                self._term, self._index = term, index
            elif index >= self._index + _ENTRIES_PER_BLOCK:
                self._index, self._block_at = index, now
        if now - self._quorum_at >= _NO_QUORUM_TIMEOUT_S:
            return f"only {len(logs)} of the other members responded, and a quorum is {self._quorum}"
        if now - self._block_at >= self._stall_timeout_s:
            return f"the cluster produced no block for {self._stall_timeout_s:g} s"
        return None

    @contextlib.contextmanager
    def watching(self, on_stall: Callable[[str], None]) -> Iterator[None]:
        """Poll in a thread, which calls ``on_stall`` with the reason."""
        done = threading.Event()

        def watch() -> None:
            while not done.wait(_POLL_INTERVAL_S):
                if (reason := self.poll()) and not done.is_set():
                    on_stall(reason)
                    return

        threading.Thread(target=watch, daemon=True).start()
        try:
            yield
        finally:
            done.set()
