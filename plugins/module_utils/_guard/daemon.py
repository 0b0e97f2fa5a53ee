# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Service of a member that keeps its node from making a block again that another leader has made.

It compares the node's Raft log with its store once for each leadership, before the first block; ``guard_rule`` decides.
It has the rights of the node's account, and no port. Without it the node runs as it does without the collection.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import json
import math
import os
import sys
import threading
import typing as t

from .._node.raft_probe import ask, stand_for_election
from .._node.raft_store import Newest, RaftStoreError, blocks, changes, last_write, newest_term
from .._node.rpc import NodeClient, RpcError
from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.host_port import port_number
from .._system.paths import LOGGED, UNGUARDED, start_question
from .._system.trusted_path import TrustedPath, join
from .._system.wait import SYSTEM_CLOCK, Clock
from . import early_start
from .hung_shutdown import LOOK_S, Halting
from .kill_check import KillCheck
from .node_process import NodeProcess
from .rule import MOST_ENDED, Leadership, Step, next_step

_LOOK_S = 0.05
_LOOKS = 20
"""How often the guard looks in a block time that is short."""
_CHECKED, _LAST_MOMENT = 0.45, 0.85
"""Parts of a block time after an election: ev-node's own check is over, and its first block is about to be made."""
_SHORTEST_CHECK_S = 0.15
_ANSWER = 0.2
"""Part of a block time for which the node may take to answer. It drops requests when it becomes the leader."""
_MANY = 20
"""Blocks after that of a node with which a Raft log may begin. ev-node keeps some sixty at least."""
_GIVE_UP = 10
"""Block times after which a node is not asked any more whether it leads."""
_PATIENCE_S = 1.0


class Guarded(t.NamedTuple):
    """The member that is guarded."""

    node_id: str
    raft_log: TrustedPath
    rpc_address: str
    raft_address: str
    others: t.Sequence[str]
    """Raft addresses of the other members."""
    block_time_s: float
    directory: TrustedPath
    """Where the guard remembers which leadership it has ended. Its time of change shows that the guard runs."""
    service: str = ""
    """The name of the node's systemd unit."""

    @property
    def raft_port(self) -> int:
        return port_number(self.raft_address)


class Others:
    """The other members. A silent one delays nothing: questions are asked in the background."""

    def __init__(self, addresses: t.Sequence[str]) -> None:
        self._addresses = addresses
        self._pool = concurrent.futures.ThreadPoolExecutor(2 * len(addresses) or 1)
        self._questions: dict[str, concurrent.futures.Future[int]] = {}

    def last_indexes(self) -> dict[str, int]:
        """Return the last index in each Raft log that is known by now, and ask again."""
        indexes = {}
        for address in self._addresses:
            question = self._questions.get(address)
            if question and not question.done():
                continue
            if question and not question.exception():
                indexes[address] = question.result()
            self._questions[address] = self._pool.submit(_last_index, address)
        return indexes

    def have_stand(self, address: str) -> None:
        """Have a member stand for election."""
        self._pool.submit(stand_for_election, address, timeout=_PATIENCE_S, has_log=True)


def _last_index(address: str) -> int:
    return ask(address, timeout=_PATIENCE_S).last_index


class Guard:
    """Guards the node of this host; ``look`` has to be called every ``interval_s`` seconds."""

    def __init__(
        self,
        member: Guarded,
        *,
        others: Others | None = None,
        node: NodeClient | None = None,
        process: NodeProcess | None = None,
        clock: Clock = SYSTEM_CLOCK,
    ) -> None:
        self._member, self._clock = member, clock
        self._others = others or Others(member.others)
        self._node = node or NodeClient(member.rpc_address, timeout=min(_PATIENCE_S, _ANSWER * member.block_time_s))
        self._process = process or NodeProcess(member.raft_port, member.service)
        self.interval_s = min(_LOOK_S, member.block_time_s / _LOOKS)
        self._changes, self._newest = -1, Newest()
        self._last_write: tuple[int, int, int] | None = None
        self._is_readable = True
        self._term, self._is_judged, self._is_handed_on = -1, True, False
        self._is_suspect = False  # whether this leadership lacks a block, as far as is known
        self._trouble = ""  # why it was not judged yet
        self._indexes: dict[str, int] = {}
        # The last look before the leadership, and the first one that saw it: it began between them.
        self._began_at = self._seen_at = self._looked_at = clock.monotonic()
        # When the log has last grown, in all and before the newest term.
        self._grown_at = self._followed_at = -math.inf

    def look(self) -> str:
        """Judge a new leadership of this node; return a sentence about what was done or found, else an empty one."""
        previous, self._looked_at = self._looked_at, self._clock.monotonic()
        event = self._read()
        newest = self._newest
        if newest.term != self._term:
            # A leadership whose beginning nobody saw is judged by its log only, and only before its first block.
            is_first = self._term < 0
            self._term, self._began_at, self._seen_at, self._indexes = newest.term, previous, self._looked_at, {}
            self._is_judged, self._is_handed_on = is_first and (newest.has_block or not self._is_readable), False
            self._is_suspect, self._trouble = False, ""
        if self._is_judged:
            return event
        if newest.has_block:
            return " ".join(filter(None, [event, self._judged(self._miss())]))
        # Before it is known who leads, since the answers take two round trips.
        self._indexes.update(self._others.last_indexes())
        return " ".join(filter(None, [event, self._judge()]))

    def _read(self) -> str:
        """Read the end of the Raft log if it has changed; return a sentence when it becomes unreadable."""
        before, self._last_write = self._last_write, last_write(self._member.raft_log)
        if before and before == self._last_write:
            return ""
        try:
            number = changes(self._member.raft_log)
            if number != self._changes:
                newest = newest_term(self._member.raft_log)
                if newest.term != self._newest.term:
                    self._followed_at = self._grown_at
                if newest.last_index != self._newest.last_index:
                    self._grown_at = self._looked_at
                if newest.height != self._newest.height:
                    self._publish(LOGGED, newest.height)
                self._newest, self._changes = newest, number
            self._is_readable = True
        except RaftStoreError as exc:
            was_readable, self._is_readable = self._is_readable, False
            self._changes, self._last_write = -1, None
            with contextlib.suppress(HaError):
                answer = ask(self._member.raft_address, timeout=_PATIENCE_S)
                if answer.term > self._newest.term:
                    self._newest = Newest(answer.term, answer.last_index, answer.last_index)
            return (
                "ALERT: Cannot read the Raft log, so the guard cannot check whether a new leader has all blocks: "
                f"{exc.message}"
            ) * was_readable
        return ""

    def _miss(self) -> str:
        """Return a sentence if this member has made the first block of a term before it was judged."""
        with contextlib.suppress(HaError):
            if (self._node.raft_node() or {}).get("is_leader"):
                return (
                    "ALERT: This member produced its first block as leader before the guard finished checking it. "
                    f"Run --tags verify to check for a fork. {self._trouble}"
                )
        return ""

    def _judge(self) -> str:
        now, block_time_s = self._looked_at, self._member.block_time_s
        is_checked = now - self._seen_at >= max(_CHECKED * block_time_s, _SHORTEST_CHECK_S)
        if self._is_suspect and not is_checked:
            return ""
        try:
            answer = self._node.raft_node()
            if not answer:
                raise RpcError("empty", "The node closed the connection without a response")
            if not answer["is_leader"] or answer["node_id"] != self._member.node_id:
                return self._judged()
            height = int(self._node.state()["height"])
            ended = len(self._ended(height + 1) - {self._term})
            is_proven = bool(ended) and self._is_readable and self._is_proven(height)
        except HaError as exc:
            self._trouble = exc.message
            # ev-node drops requests when it becomes the leader, and one that is down is not asked forever.
            return self._judged() if now - self._seen_at > _GIVE_UP * block_time_s else ""
        missing = self._newest.height - height
        if self._is_readable and missing > 1 and self._process.age_s() > now - self._followed_at:
            return ""  # a node that has followed fetches so many blocks before it leads, or hands the leadership on
        lacks_block = missing > 0 if self._is_readable else None
        if lacks_block is False:
            return self._judged()
        self._is_suspect = True
        holders = {address: index for address, index in self._indexes.items() if index >= self._newest.first_index}
        step = next_step(
            Leadership(
                lacks_block,
                holders=len(holders),
                quorum=(len(self._member.others) + 1) // 2 + 1,
                is_checked=is_checked,
                is_last_moment=is_checked and now - self._began_at >= _LAST_MOMENT * block_time_s,
                is_handed_on=self._is_handed_on,
                ended=ended,
                is_proven=is_proven,
            )
        )
        reason = (
            f"This member is the leader at height {height}, but its Raft log already has block {self._newest.height}."
            if lacks_block
            else "This member is the leader, but its Raft log cannot be read."
        )
        if step is Step.WAIT:
            self._trouble = f"{reason} {len(holders)} other members have the first entry of its term."
            return ""
        if step is Step.LEAD:
            return self._let_lead(reason, height + 1)
        return f"{reason} {self._give_up(step, height + 1, max(holders, key=lambda address: holders[address]))}"

    def _judged(self, event: str = "") -> str:
        self._is_judged = True
        return event

    def _let_lead(self, reason: str, height: int) -> str:
        """Leave a leader alone that may make the block at ``height`` again, and record that for an alert."""
        self._publish(UNGUARDED, height)
        return self._judged(
            f"ALERT: {reason} This member remains the leader and may double-sign block {height}. Run --tags verify to "
            "check for a fork."
        )

    def _publish(self, name: str, height: int) -> None:
        """Tell the other services of this member a height."""
        with contextlib.suppress(HaError):
            write_atomic(join(self._member.directory, name), str(height).encode(), mode=0o644)

    def _give_up(self, step: Step, height: int, successor: str) -> str:
        try:
            # Before anything is done, so that a guard which fails later does not do it twice.
            record = {"height": height, "terms": sorted(self._ended(height) | {self._term})}
            write_atomic(self._record, json.dumps(record).encode(), mode=0o644)
        except HaError as exc:
            return self._let_lead(f"The guard cannot save its state: {exc.message}.", height)
        if step is Step.END:
            if not self._process.end():
                return self._let_lead("The node's process was not found or could not be killed.", height)
            self._is_judged = True
        self._is_handed_on = True
        self._others.have_stand(successor)
        return f"{'The node was killed, and ' * (step is Step.END)}{successor} was asked to take over leadership."

    @property
    def _record(self) -> TrustedPath:
        return join(self._member.directory, "ended.json")

    def _ended(self, height: int) -> set[int]:
        """Return the terms of the leaderships that were ended at this height."""
        try:
            record = json.loads(read_bytes(self._record) or b"{}")
            return set(map(int, record["terms"])) if record and record["height"] == height else set()
        except (HaError, ValueError, LookupError, TypeError):
            return set(range(-MOST_ENDED, 0))  # nobody knows, so nothing is ended

    def _is_proven(self, height: int) -> bool:
        """Tell whether the node itself confirms that it lacks a block.

        The log has to have its newest block too, to the nanosecond, or to begin with later ones, and the node must not
        know a next one. So no single mistake, of the reader of the log for example, passes for a proof.
        """
        if not self._is_in_log(height, self._node.block(height)["time_ns"]):
            return False
        try:
            self._node.block(height + 1)
        except RpcError as exc:
            if exc.kind != "not_found":
                raise
            return True
        return False

    def _is_in_log(self, height: int, time_ns: int) -> bool:
        """Tell whether the log has this block, or had it before it was shortened: then many later ones are left."""
        later = 0
        for logged in blocks(self._member.raft_log):
            if logged[0] <= height:
                return logged == (height, time_ns)
            later += 1
        return later >= _MANY


def _answer_starts(member: Guarded) -> None:
    """Answer the unit for as long as this process runs. Silent members delay this, and not the guard."""
    while True:
        _log(early_start.answer(start_question(member.directory), member.raft_log, member.others))
        SYSTEM_CLOCK.sleep(early_start.LOOK_S)


def _log(event: str | None) -> None:
    """Write a sentence to the journal, if there is one."""
    if event:
        sys.stdout.write(f"{event}\n")
        sys.stdout.flush()


def main(arguments: t.Sequence[str]) -> int:
    """Guard the node until this process is stopped."""
    # This process has the privileges of the node, which owns both paths.
    member = Guarded(**json.loads(arguments[0]))  # type: ignore[unchecked-path]
    process = NodeProcess(member.raft_port, member.service)
    kill_check = KillCheck(member.raft_port, process.find_killable, member.directory)
    guard, halting = Guard(member, process=process), Halting(port_number(member.rpc_address), process)
    threading.Thread(target=_answer_starts, args=(member,), daemon=True).start()
    alive_at = -math.inf
    while True:
        _log(guard.look())
        if SYSTEM_CLOCK.monotonic() - alive_at >= LOOK_S:
            alive_at = SYSTEM_CLOCK.monotonic()
            os.utime(member.directory)
            _log(halting.look())
            _log(kill_check.poll())
        SYSTEM_CLOCK.sleep(guard.interval_s)
