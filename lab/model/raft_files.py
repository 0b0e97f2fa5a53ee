# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every way in which hashicorp/raft changes one member's files, and a guard that reads them at any moment.

Each step is atomic on disk: a bbolt transaction, or a rename. Raft's longer operations are sequences of them:

* a conflicting append truncates, then appends;
* a snapshot, taken or received, is written to a temporary directory and renamed; then older snapshots are deleted, and
  the log is compacted. A received one leaves the old entries in the log, with a gap after them;
* a restore, at a start or after a received snapshot, changes no file.

Any step may follow any other, which includes a crash between two of them. The guard has just started, so it remembers
nothing, and reads the log and the snapshots in two steps.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import reduce
from typing import NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.log_summary import LogSummary
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_snapshots import Snapshot
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_store import Entry

LOG, SNAPSHOTS = "the log", "the snapshots"
READ_ORDER = (LOG, SNAPSHOTS)
WRONG_ORDERS = ((LOG,), (SNAPSHOTS, LOG))
_CHANGES = 7


class Files(NamedTuple):
    """`entries`: all that Raft has acknowledged and not truncated. The other fields are what its disk shows of that."""

    entries: tuple[Entry, ...] = (Entry(1, 1, 1),)
    log: tuple[Entry, ...] = (Entry(1, 1, 1),)
    snapshots: tuple[Snapshot, ...] = ()
    unfinished: Snapshot | None = None
    term: int = 1
    received_in: int = 0
    """The last term in which it was sent a snapshot, and so was a follower."""

    @property
    def height(self) -> int:
        return max(entry.height for entry in self.entries)

    def find_misjudgement(self, required: int) -> str:
        """Return what is wrong if a guard requires this block of the member, as the leader of its log's last term."""
        last = self.log[-1]
        if last != self.entries[-1] or last.term == self.received_in:
            return ""  # a leader's log has its newest entry, and it receives no snapshot
        own = [entry.height for entry in self.log if entry.term == last.term and entry.height]
        if own:
            return "a leader is killed for a new block" if required >= max(own) else ""
        return "a leader passes without a block that Raft has" if required < self.height else ""


class State(NamedTuple):
    """`seen`: the files when the guard read the log."""

    reads: tuple[str, ...] = READ_ORDER
    files: Files = Files()
    changes: int = _CHANGES
    seen: Files = Files()
    snapshot: Snapshot = Snapshot()


def changes(files: Files) -> Iterator[tuple[str, Files]]:
    """Yield each change that Raft can make next."""
    last, snapshot = files.entries[-1], max(files.snapshots, default=Snapshot())

    def append(term: int, height: int) -> Files:
        entry = Entry(last.log_index + 1, term, height)
        return files._replace(entries=(*files.entries, entry), log=(*files.log, entry), term=term)

    is_receiving = files.unfinished and files.unfinished.log_index > last.log_index
    if not is_receiving:
        yield "a new leader appends its first entry", append(files.term + 1, 0)
        if last.term == files.term:
            yield "a barrier is appended", append(files.term, 0)
            yield "a block is appended", append(files.term, files.height + 1)
        if len(files.log) > 1 and last.log_index > (files.unfinished or snapshot).log_index:
            shorter = files._replace(entries=files.entries[:-1], log=files.log[:-1], term=files.term + 1)
            yield "an uncommitted entry is truncated", shorter
    if files.unfinished:
        term, index, height = files.unfinished
        entries = (*files.entries, Entry(index, term, height)) if is_receiving else files.entries
        finished = (*files.snapshots, files.unfinished)
        yield "the snapshot is renamed", files._replace(entries=entries, snapshots=finished, unfinished=None)
        yield "a crash abandons the snapshot", files._replace(unfinished=None)
    else:
        if last.log_index > snapshot.log_index:
            yield "a snapshot is taken", files._replace(unfinished=Snapshot(last.term, last.log_index, files.height))
        received = Snapshot(files.term, last.log_index + 2, files.height + 2)
        yield "a snapshot is received", files._replace(unfinished=received, received_in=files.term)
    if len(files.snapshots) > 1:
        yield "an old snapshot is deleted", files._replace(snapshots=files.snapshots[1:])
    if len(files.log) > 1 and files.log[0].log_index <= snapshot.log_index:
        yield "the log is compacted", files._replace(log=files.log[1:])


def successors(state: State) -> Iterator[tuple[str, State]]:
    """Yield the guard's next read, and each change that can come before it."""
    if not state.reads:
        return
    after = state._replace(reads=state.reads[1:])
    if state.reads[0] == LOG:
        yield f"the guard reads {LOG}", after._replace(seen=state.files)
    else:
        yield f"the guard reads {SNAPSHOTS}", after._replace(snapshot=max(state.files.snapshots, default=Snapshot()))
    if state.changes:
        for label, files in changes(state.files):
            yield label, state._replace(files=files, changes=state.changes - 1)


def violated(state: State) -> str:
    """Return the violated invariant, or an empty string. Only a member that is still in that term can lead."""
    if state.reads or state.seen.log[-1].term != state.files.term:
        return ""
    summary = reduce(LogSummary.after, state.seen.log, LogSummary())
    return state.seen.find_misjudgement(summary.find_required_height(state.snapshot))


def end(_state: State) -> tuple[str, str]:
    return "the guard knows every block", ""
