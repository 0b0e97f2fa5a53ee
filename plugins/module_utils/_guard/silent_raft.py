# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Kill a node whose Raft has stopped while its process keeps running, so that systemd restarts it.

A leader that is deposed before its first block can hang with its RPC port open, which ``hung_shutdown`` does not see.
It looks healthy, but no longer votes.
"""

from __future__ import annotations

import typing as t
from collections.abc import Callable

from .._node.raft_probe import query_member
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock
from .hung_shutdown import SHUTDOWN_TIMEOUT_S, kill_hung_node

if t.TYPE_CHECKING:
    from .config import GuardConfig
    from .node_process import NodeProcess

POLL_INTERVAL_S = 0.5  # a process can be elected, deposed and hung within seconds of its start
_MAX_POLL_S = 2.0
"""The longest time that one poll counts for. If the whole host was suspended, the node is not at fault."""
_SEARCH_INTERVAL_S = 10.0


class SilentRaftMonitor:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds."""

    def __init__(
        self, config: GuardConfig, process: NodeProcess, last_index: Callable[[], int], clock: Clock = SYSTEM_CLOCK
    ) -> None:
        self._config, self._process, self._last_index, self._clock = config, process, last_index, clock
        self._pid = 0
        """The process whose Raft port has responded. Any other one is still starting."""
        self._index, self._silent_s = 0, 0.0
        self._polled_at = self._search_at = clock.monotonic()

    def poll(self) -> None:
        """Kill the node if for ``SHUTDOWN_TIMEOUT_S`` its Raft port has been silent, and its log has not grown."""
        now, index = self._clock.monotonic(), self._last_index()
        elapsed_s, has_grown = min(now - self._polled_at, _MAX_POLL_S), index != self._index
        self._polled_at, self._index = now, index
        if not self._config.is_raft_mode():
            self._pid = 0
        elif not self._pid or self._pid != self._process.find_known():
            self._pid, self._silent_s = 0, 0.0
            if now >= self._search_at and self._responds():
                self._pid = self._process.find()
                self._search_at = now if self._pid else now + _SEARCH_INTERVAL_S
        elif has_grown or self._responds():
            self._silent_s = 0.0
        else:
            self._silent_s += elapsed_s
            if self._silent_s >= SHUTDOWN_TIMEOUT_S:
                self._pid = 0
                kill_hung_node(self._process, "stopped responding on its Raft port")

    def _responds(self) -> bool:
        """The node of a later cluster is not this guard's to kill."""
        try:
            return query_member(self._config.raft_address).node_id == self._config.node_id
        except HaError:
            return False
