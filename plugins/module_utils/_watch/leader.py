# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out whether this member leads, and whether clients should send their transactions to it."""

from __future__ import annotations

import contextlib
import logging
import os
import time

from .._member.guard_state import CLEARED_TERM, guard_directory, read_height
from .._member.leader_events import ELECTED
from .._node.raft_probe import RaftProbeError, query_member
from .._node.rpc import NodeClient
from .._system.errors import HaError
from .._system.files import read_link
from .._types.mode import Mode
from .config import WatchConfig

_TIMEOUT_S = 0.5
TERM_POLL_INTERVAL_S = 1.0

logger = logging.getLogger(__name__)


def read_role(config: WatchConfig) -> Mode | None:
    """Return the mode in which this node produces blocks, None if it produces none or does not respond."""
    mode, node = os.path.basename(read_link(config.switch) or ""), NodeClient(config.rpc_address, timeout=_TIMEOUT_S)
    with contextlib.suppress(HaError):
        # A node without Raft logs a panic for each request for its role. A member may have lost its mode link.
        if mode == Mode.RAFT or (not mode and config.raft_logs and _serves_raft(config)):
            return Mode.RAFT if (node.raft_node() or {}).get("is_leader") else None
        if mode == Mode.SINGLE or (not mode and config.is_sequencer_host):
            node.state()
            return Mode.SINGLE
    return None


def _serves_raft(config: WatchConfig) -> bool:
    try:
        return bool(query_member(config.raft_address, timeout=_TIMEOUT_S))
    except RaftProbeError:
        return False


class LeaderRoute:
    """A new leader that the guard deposes loses what it has accepted, so it gets no clients until it is cleared."""

    def __init__(self, config: WatchConfig) -> None:
        self._config = config
        self._term, self._seen_at_ns, self._is_cleared = 0, 0, False

    def accepts_clients(self) -> bool:
        role = read_role(self._config)
        with contextlib.suppress(HaError):
            return role is Mode.SINGLE or (role is Mode.RAFT and self._is_term_cleared())
        return False

    def _is_term_cleared(self) -> bool:
        config, guard = self._config, guard_directory(self._config.unit)
        # Until ``finalize``, no guard watches this cluster.
        if not config.raft_logs or not os.path.isdir(guard):
            return True
        term = query_member(config.raft_address, timeout=_TIMEOUT_S).term
        if term != self._term:
            self._term, self._seen_at_ns, self._is_cleared = term, time.time_ns(), False
        self._is_cleared = (
            self._is_cleared
            or read_height(guard, CLEARED_TERM) == term
            or NodeClient(config.rpc_address, timeout=_TIMEOUT_S).block(0)["time_ns"] > self._seen_at_ns
        )
        return self._is_cleared


class TermLog:
    """Logs each term that this member leads, for the history in ``status``."""

    def __init__(self, config: WatchConfig, cluster: int) -> None:
        self._config, self._cluster, self._term = config, cluster, 0

    def poll(self) -> None:
        with contextlib.suppress(HaError):
            # The term first: a role that was read before it could be that of an earlier term.
            term = query_member(self._config.raft_address).term
            if term != self._term and read_role(self._config) is Mode.RAFT:
                self._term = term
                logger.info("%s This member is the leader.", ELECTED % (self._cluster, term))
