# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record how far Raft's files have come, so that the node's unit can refuse an older copy. See ``start_check``."""

from __future__ import annotations

import contextlib
import os
import typing as t
from collections.abc import Callable

from .._member.guard_state import Progress, read_progress
from .._node.raft_store import LOG, STABLE, RaftStoreError, last_transaction
from .._system.files import open_regular, write_atomic
from .._system.trusted_path import TrustedPath, join, parent

if t.TYPE_CHECKING:
    from .config import GuardConfig

POLL_INTERVAL_S = 2.0


class ProgressRecord:
    """Call ``poll`` every ``POLL_INTERVAL_S`` seconds, in a thread of its own: a flush can take long."""

    def __init__(
        self, config: GuardConfig, path: TrustedPath, logged_height: Callable[[], int], find_pid: Callable[[], int]
    ) -> None:
        self._config, self._path, self._logged_height, self._find_pid = config, path, logged_height, find_pid
        self._pid: int | None = None

    def poll(self) -> None:
        """Raise the record, from the log's first block on. It is read each time, because a seal deletes it."""
        if not self._config.is_raft_mode():
            return
        pid = self._find_pid()
        has_restarted = bool(pid) and self._pid not in (None, pid)
        self._pid = pid
        recorded = read_progress(self._path)
        if recorded is None and not pid:
            return  # only a running node proves that its files have passed the start check
        recorded = recorded or Progress()
        height = max(recorded.height, self._logged_height())
        log = self._advance(LOG, recorded.log, has_restarted)
        votes = self._advance(STABLE, recorded.votes, has_restarted)
        if height and Progress(log, votes, height) != recorded:
            write_atomic(self._path, f"{log} {votes} {height}\n".encode(), mode=0o644)

    def _advance(self, name: str, recorded: int, has_restarted: bool) -> int:
        """Return the transaction ID to record for a file."""
        path = join(parent(self._config.raft_log), name)
        # The file has just passed the start check, so a new binary has converted it. That must not stop the chain.
        if has_restarted and not os.path.exists(path):
            return 0
        with contextlib.suppress(RaftStoreError, FileNotFoundError):  # the Raft log check reports these
            transaction = last_transaction(path)
            if transaction > recorded:
                # The node may not have flushed it yet, and after a power loss the record must not be ahead.
                with open_regular(path) as file:
                    os.fdatasync(file.fileno())
                return transaction
        return recorded
