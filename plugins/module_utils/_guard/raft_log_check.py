# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the Raft log which the guard reads is the one that the node writes.

The name and the format of that file are internal to ev-node. If a new version changes the name, the guard sees a
missing or outdated log without any read error, and would never intervene.
"""

from __future__ import annotations

import contextlib
import logging
import typing as t

from .._member.guard_state import GuardStatus, write_status
from .._node import raft_snapshots
from .._node.raft_probe import query_member
from .._node.raft_store import RaftStoreError, read_tail
from .._node.rpc import NodeClient
from .._system.daemon import VERSION
from .._system.errors import HaError, printable

if t.TYPE_CHECKING:
    from .config import GuardConfig

POLL_INTERVAL_S = 5.0
MAX_FAILURES = 3  # a log is briefly behind its node when a new leader truncates it

logger = logging.getLogger(__name__)


class RaftLogCheck:
    """Publishes its result in the guard's status. Call ``poll`` every ``POLL_INTERVAL_S`` seconds."""

    def __init__(
        self,
        config: GuardConfig,
        node: NodeClient | None = None,
        flush_error: t.Callable[[], str | None] = lambda: None,
        read_error: t.Callable[[], str | None] = lambda: None,
    ) -> None:
        """``flush_error`` returns the other part of the guard's status, ``read_error`` that of the ``LogReader``."""
        self._config, self._node = config, node or NodeClient(config.rpc_address)
        self._flush_error, self._read_error = flush_error, read_error
        self._failures = 0
        self._error: str | None = None

    def poll(self) -> None:
        """Compare the log with the node. While the node does not respond, the previous result stands."""
        with contextlib.suppress(HaError):
            self._record_result(self._find_mismatch())
        write_status(self._config.directory, GuardStatus(VERSION, self._error, self._flush_error()))

    def _record_result(self, mismatch: str | None) -> None:
        self._failures = self._failures + 1 if mismatch else 0
        if mismatch and self._failures == MAX_FAILURES:
            self._error = printable(mismatch)
            logger.error(
                "ALERT: The guard cannot read the node's Raft log, so it cannot prevent double-signing: %s. See "
                "docs/troubleshoot/alerts.md#evnodeguardcannotreadlog",
                self._error,
            )
        elif self._error and not mismatch:
            self._error = None
            logger.info("The guard can read the node's Raft log again.")

    def _find_mismatch(self) -> str | None:
        path = self._config.raft_log
        # The node is queried first: whatever it reports, it has already written.
        member = query_member(self._config.raft_address)
        if member.node_id != self._config.node_id:
            return None  # the node has joined a new cluster, whose migration will reconfigure this service
        min_height = self._query_leader_height()
        try:
            newest = read_tail(path)
        except RaftStoreError as exc:
            return exc.message
        if newest.last_index < member.last_index and raft_snapshots.last_index(path) < member.last_index:
            found = f"ends at index {newest.last_index}" if newest.last_index else "is missing or empty"
            return f"{path} {found}, but the node is at Raft index {member.last_index}"
        # A leader stores each block right after logging it. A follower's store can be far ahead or behind.
        max_height = self._query_leader_height()
        if newest.has_block and min_height and max_height and not min_height <= newest.height <= max_height + 1:
            return f"{path} seems to end with block {newest.height}, but the node leads at height {max_height}"
        return self._read_error()

    def _query_leader_height(self) -> int | None:
        """Return the node's height if it is the leader."""
        try:
            return int(self._node.state()["height"]) if (self._node.raft_node() or {}).get("is_leader") else None
        except HaError:
            return None
