# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a member's Raft log and snapshots prove about its blocks. ``lab/model/raft_files.py`` model-checks this."""

from __future__ import annotations

import typing as t

from .._node.raft_store import Entry, LogTail

if t.TYPE_CHECKING:
    from .._node.raft_snapshots import Snapshot


class LogSummary(t.NamedTuple):
    """A log up to one of its entries."""

    tail: LogTail = LogTail()
    earlier_height: int = 0
    """The highest block of the terms before ``tail.term``."""
    error: str | None = None
    """Why older entries are not included."""

    def after(self, entry: Entry) -> LogSummary:
        """Return the summary after this entry has been appended."""
        earlier = self.earlier_height if entry.term == self.tail.term else max(self.earlier_height, self.tail.height)
        return LogSummary(self.tail.after(entry), earlier, self.error)

    def find_required_height(self, snapshot: Snapshot) -> int:
        """Return the block that the leader of ``tail.term`` must have in its store, and must not sign again."""
        tail = self.tail
        if tail.has_block and snapshot.term >= tail.term:
            may_be_of_this_leader = snapshot.log_index > tail.last_index or snapshot.height <= tail.height
            if may_be_of_this_leader:
                return self.earlier_height
        return max(self.earlier_height, snapshot.height)
