# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follow the node's Raft log, at the cost of one stat(2) per poll while it does not change."""

from __future__ import annotations

import contextlib
import logging
import os
import typing as t

from .._member.guard_state import LOGGED_HEIGHT, publish_height
from .._node.raft_probe import query_member
from .._node.raft_store import (
    LogBusyError,
    LogTail,
    RaftStoreError,
    highest_block,
    last_transaction,
    last_write,
    read_tail,
)
from .._system.errors import HaError

if t.TYPE_CHECKING:
    from .config import GuardConfig

_MAX_KNOWN_TERMS = 1000

logger = logging.getLogger(__name__)


class LogReader:
    """What the log has now. One thread calls ``poll``, and any may read the attributes."""

    def __init__(self, config: GuardConfig) -> None:
        self._config = config
        self.tail = LogTail()
        """If the log is unreadable, a new term is known from the node's Raft port."""
        self.earlier_height: int | None = 0
        """The highest block of the terms before ``tail.term``; None if the log was never readable in this term."""
        self._is_readable = True
        self._transaction: tuple[int, int] | None = None  # the file's inode, and the last transaction that was read
        self._last_write: tuple[int, int, int] | None = None
        self._earlier_heights: dict[int, int] = {}  # by term

    def poll(self) -> None:
        """Read the end of the log if it has changed."""
        before, self._last_write = self._last_write, last_write(self._config.raft_log)
        if before and before == self._last_write:
            return
        try:
            self._read()
            self._is_readable = True
        except LogBusyError:
            self._last_write = None
        except RaftStoreError as exc:
            self._transaction = self._last_write = None
            self._query_term()
            if self._is_readable:
                logger.error(
                    "ALERT: Cannot read the Raft log, so the guard cannot check whether a new leader has all blocks: "
                    "%s",
                    exc.message,
                )
            self._is_readable = False

    def _read(self) -> None:
        path = self._config.raft_log
        transaction = _inode(path), last_transaction(path)
        if transaction == self._transaction:
            return
        tail = read_tail(path)
        # In a new cluster's log, the same term numbers mean something else. Its transactions start again too.
        is_same_log = self._transaction and transaction[0] == self._transaction[0] and transaction > self._transaction
        if not is_same_log or len(self._earlier_heights) >= _MAX_KNOWN_TERMS:
            self._earlier_heights = {}
        if tail.term not in self._earlier_heights:
            self._earlier_heights[tail.term] = highest_block(path, tail.term, self._earlier_heights)
        self.tail, self.earlier_height, self._transaction = tail, self._earlier_heights[tail.term], transaction
        publish_height(self._config.directory, LOGGED_HEIGHT, max(tail.height, self.earlier_height))

    def _query_term(self) -> None:
        with contextlib.suppress(HaError):
            member = query_member(self._config.raft_address)
            if member.term > self.tail.term:
                self.tail, self.earlier_height = LogTail(member.term, member.last_index, member.last_index), None


def _inode(path: str) -> int:
    try:
        return os.stat(path).st_ino
    except OSError:
        return 0  # reading the log reports the error
