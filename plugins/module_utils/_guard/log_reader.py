# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follow the node's Raft log and snapshots. Each log entry is read once, so an election costs no long scan."""

from __future__ import annotations

import contextlib
import logging
import math
import os
import typing as t

from .._member.guard_state import LOGGED_HEIGHT, publish_height
from .._node import raft_snapshots
from .._node.raft_probe import has_no_leader, query_member
from .._node.raft_store import (
    RECENT_ENTRIES,
    Entry,
    LogBusyError,
    LogTail,
    RaftStoreError,
    last_transaction,
    read_change_marker,
    scan,
)
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, Clock
from .log_summary import LogSummary

if t.TYPE_CHECKING:
    from .config import GuardConfig

_SNAPSHOT_INTERVAL_S = 1.0
_RESCAN_INTERVAL_S = 60.0
"""How often a partly unreadable log is read again. A compaction may have removed the damage."""

logger = logging.getLogger(__name__)


class LogReader:
    """What Raft's files have now. One thread calls ``poll``, and any may read the attributes."""

    def __init__(self, config: GuardConfig, clock: Clock = SYSTEM_CLOCK) -> None:
        self._config, self._clock = config, clock
        self._summary = LogSummary()
        self._known: dict[Entry, LogSummary] = {}  # by the newest entries, oldest first
        self._transaction: tuple[int, int] | None = None  # the file's inode, and the last transaction that was read
        self._marker: tuple[int, bytes] | None = None
        self._snapshot = raft_snapshots.Snapshot()
        self._snapshot_error: str | None = None
        self._log_error: str | None = None
        self._snapshot_read_at = self._scanned_at = -math.inf
        self._published: int | None = None

    @property
    def tail(self) -> LogTail:
        """If the log is unreadable, a new term is known from the node's Raft port."""
        return self._summary.tail

    @property
    def required_height(self) -> int:
        """The highest block from before ``tail.term`` in the readable files."""
        return self._summary.find_required_height(self._snapshot)

    @property
    def highest_block(self) -> int:
        """The highest block in the readable files."""
        return max(self.tail.height, self.required_height, self._snapshot.height)

    @property
    def is_unused(self) -> bool:
        """Whether Raft has only the membership that the seal wrote, so that the node may still run without Raft."""
        return self.tail.last_index == 1 and not self.tail.height and not self._snapshot.height

    @property
    def error(self) -> str | None:
        """Why Raft may have a higher block than ``required_height``."""
        return self._summary.error or self._snapshot_error

    def poll(self) -> bool:
        """Read what has changed. Return False if the node was writing too fast for that."""
        now, term, had_error = self._clock.monotonic(), self.tail.term, self.error or self._log_error
        try:
            self._read_log(now)
            self._log_error = None
        except LogBusyError:
            return False
        except RaftStoreError as exc:
            self._transaction, self._marker, self._log_error = None, None, exc.message
            self._query_term()
        # A leader receives no snapshot, so those that exist at its first entry are all that matter.
        if self.tail.term != term or now - self._snapshot_read_at >= _SNAPSHOT_INTERVAL_S:
            self._snapshot, self._snapshot_error = raft_snapshots.read_newest(self._config.raft_log)
            self._snapshot_read_at = now
        if error := self.error or self._log_error:
            if not had_error:
                logger.error(
                    "ALERT: Cannot read the Raft log or its snapshot, so the guard cannot check whether a new leader "
                    "has all blocks: %s",
                    error,
                )
        elif (height := self.highest_block) != self._published:
            publish_height(self._config.directory, LOGGED_HEIGHT, height)
            self._published = height
        return True

    def _read_log(self, now: float) -> None:
        path = self._config.raft_log
        marker = read_change_marker(path)
        if marker and marker == self._marker:
            return
        transaction = _inode(path), last_transaction(path)
        if transaction != self._transaction:
            # In a new cluster's log, the same term numbers mean something else. Its transactions start again too.
            is_same = self._transaction and transaction[0] == self._transaction[0] and transaction > self._transaction
            if not is_same or (self._summary.error and now - self._scanned_at >= _RESCAN_INTERVAL_S):
                self._known, self._scanned_at = {}, now
            self._read_new_entries()
        self._transaction, self._marker = transaction, marker

    def _read_new_entries(self) -> None:
        entries, error = scan(self._config.raft_log, self._known)
        if error and not entries:
            raise RaftStoreError(error)
        summary = LogSummary(error=error)
        for entry in entries:
            summary = self._known[entry] = self._known.get(entry) or summary.after(entry)
        for entry in list(self._known)[:-RECENT_ENTRIES]:
            del self._known[entry]
        self._summary = summary

    def _query_term(self) -> None:
        """Like the log, report a term only once it has a leader. A candidate would pass for a follower."""
        address = self._config.raft_address
        with contextlib.suppress(HaError):
            member = query_member(address)
            if member.term > self.tail.term and not has_no_leader(address, member.node_id):
                tail = LogTail(member.term, member.last_index, member.last_index)
                self._summary = LogSummary(tail, error=self._log_error)


def _inode(path: str) -> int:
    try:
        return os.stat(path).st_ino
    except OSError:
        return 0  # reading the log reports the error
