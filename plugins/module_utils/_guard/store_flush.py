# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Flush the node's databases after every block.

ev-node flushes its Raft log, but never its block store, and recovers only one block from the log. After a power loss of
all members, the blocks of the last 30 s would be in no store.
"""

from __future__ import annotations

import contextlib
import logging
import math
import typing as t
from collections.abc import Callable

from .._member.guard_state import STORED_HEIGHT, publish_height
from .._node.databases import Flusher
from .._node.rpc import NodeClient
from .._system.errors import HaError, printable
from .._system.wait import SYSTEM_CLOCK, Clock

if t.TYPE_CHECKING:
    from .config import GuardConfig

_MAX_POLL_INTERVAL_S, _MIN_POLLS_PER_BLOCK = 0.05, 5
_IDLE_INTERVAL_S = 1.0
"""How often the node is queried while no block is expected, and how long one is expected after the last progress."""

logger = logging.getLogger(__name__)


class StoreFlush:
    """Call ``poll`` every ``interval_s`` seconds, in a thread of its own: a flush can take long.

    It flushes right after a block, not on a timer. In between, a leader's application has executed a block that may
    never be committed, and some applications cannot undo that.
    """

    def __init__(
        self,
        config: GuardConfig,
        logged_height: Callable[[], int],
        node: NodeClient | None = None,
        clock: Clock = SYSTEM_CLOCK,
    ) -> None:
        self._config, self._logged_height, self._clock = config, logged_height, clock
        self._node = node or NodeClient(config.rpc_address, timeout=1.0)
        self._flusher = Flusher(config.store)
        self.interval_s = min(_MAX_POLL_INTERVAL_S, config.block_time_s / _MIN_POLLS_PER_BLOCK)
        self.error: str | None = None
        """Why the last flush failed."""
        self._height: int | None = None
        self._logged = 0
        self._progress_at = self._queried_at = -math.inf

    def poll(self) -> None:
        """Flush if the node has stored a block, or does not respond: it may have stored one before it exited."""
        now, logged = self._clock.monotonic(), self._logged_height()
        has_new_block = logged != self._logged
        if has_new_block:
            self._logged, self._progress_at = logged, now
        is_expected = self._height not in (None, logged) and now - self._progress_at < _IDLE_INTERVAL_S
        # One timeout must not leave a second of blocks unflushed.
        is_expected = is_expected or (has_new_block and self._height is None)
        if not is_expected and now - self._queried_at < _IDLE_INTERVAL_S:
            return
        self._queried_at = now
        # In a rollback, the handover refuses to commit while any process has the store open.
        if not self._config.is_raft_mode():
            return
        previous, self._height = self._height, None
        with contextlib.suppress(HaError):
            self._height = self._node.poll_height()
        if self._height is not None and self._height == previous and not self.error:
            return
        self._flush()
        if self._height not in (None, previous):
            self._progress_at = now
            publish_height(self._config.directory, STORED_HEIGHT, self._height or 0)

    def _flush(self) -> None:
        try:
            self._flusher.flush()
        except OSError as exc:
            # The store is missing while a member is rebuilt.
            if self._height is None and isinstance(exc, FileNotFoundError):
                return
            if not self.error:
                logger.error("ALERT: Cannot flush the block store, so a power loss can lose blocks: %s", exc)
            self.error = printable(str(exc))
        else:
            if self.error:
                logger.info("The guard can flush the block store again.")
            self.error = None
