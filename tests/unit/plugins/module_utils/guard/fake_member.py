# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member with a real Raft log, around which the guard's leader check runs on a fake clock."""

from __future__ import annotations

import concurrent.futures
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._election.successor import Successors
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import leader_check, log_reader, node_queries
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from tests.unit.plugins.conftest import FakeClock
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of, write_vote

PID = 4711
KILLED = "node killed"


class FakeMember:
    """Its Raft log has block 205, and its store block 204. It records what its guard does."""

    def __init__(self, clock: FakeClock, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.clock, self.directory, self.log = clock, directory, directory / "raft-log.db"
        self.height, self.node_id, self.term = 204, "node-1", 2
        self.leader: str | None = "node-2"
        self.earlier = [203, 204, 205]
        """The blocks of earlier leaders in the Raft log. The last one is of term 2, the others of term 1."""
        self.others = {"node-2:1": 4, "node-3:1": 0}
        """The last Raft index of the other members, 0 without a response. A new leader's first entry is the fourth."""
        self.rpc_error: Exception | None = None
        self.raft_error: Exception | None = None
        self.has_follower_role, self.is_log_readable = False, True
        self.is_killable = self.do_transfers_work = True
        self.events: list[tuple[float, str]] = []
        self.elections: list[tuple[int, float]] = []
        """The term and the delay of each election request."""
        self.killed_pids: list[int] = []
        self.rpc_queries = self.pre_votes = self.searches = self._transaction = 0
        self._elected_at = 0.0
        monkeypatch.setattr(log_reader, "query_member", self.query_member)
        monkeypatch.setattr(log_reader, "has_no_leader", self.has_no_leader)
        self.response_times_s: t.Iterator[float] = iter(())
        """How long the next queries take. Any further ones take no time."""
        self.pending: list[tuple[float, t.Callable[[], None], concurrent.futures.Future[None]]] = []
        monkeypatch.setattr(concurrent.futures, "wait", self.wait)
        for name in ("query_member", "has_leader", "has_no_leader"):
            monkeypatch.setattr(node_queries, name, getattr(self, name))
        self.write()
        self.start()

    def start(self, block_time_s: float = 1.0) -> None:
        """Restart the guard."""
        others, fake = list(self.others), t.cast(t.Any, self)
        config = GuardConfig("node-1", str(self.log), "rpc:1", "raft:1", others, block_time_s, str(self.directory))
        log, successors = log_reader.LogReader(config, self.clock), Successors(others, clock=self.clock)
        self.guard = leader_check.LeaderCheck(
            config, log, fake, successors, fake, submit=self.submit, peers=fake, node=fake, clock=self.clock
        )

    def write(self, *own_entries: bytes) -> None:
        """Write the log. After term 2, it ends with the first entry of the current term and ``own_entries``."""
        entries = [entry(0, block(height), term=1) for height in self.earlier[:-1]]
        entries += [entry(0, block(height), term=2) for height in self.earlier[-1:]]
        entries += [entry(1, term=self.term), *own_entries] if self.term > 2 else []
        self._transaction += 1
        content = log_of(entries, transaction=self._transaction + 1)
        self.log.write_bytes(content if self.is_log_readable else b"no log" * 1000)

    def sign(self, height: int) -> None:
        self.write(entry(4, term=self.term), entry(0, block(height), term=self.term))

    def begin_term(self, leader: str | None = "node-1") -> None:
        self.term, self.leader, self._elected_at, self.events = self.term + 1, leader, self.clock.now, []
        self.rpc_queries = self.pre_votes = 0
        write_vote(self.directory, self.term, f"{leader}:1")
        self.write()

    def elect(self, leader: str | None = "node-1", *, seconds: float = 3) -> list[tuple[float, str]]:
        """Begin a term right after a poll, and ``run``."""
        self.guard.poll()
        self.begin_term(leader)
        return self.run(seconds)

    def run(self, seconds: float = 3) -> list[tuple[float, str]]:
        """Poll, and return the guard's actions in this term with their times since the election."""
        end = self.clock.now + seconds
        while self.clock.now + self.guard.interval_s / 2 < end:
            self.clock.sleep(self.guard.interval_s + 1e-7)  # so that rounding never decides a comparison
            self.guard.poll()
        return [(round(at - self._elected_at, 3), event) for at, event in self.events]

    # The guard's background threads

    def submit(self, query: t.Callable[[], None]) -> concurrent.futures.Future[None]:
        self.pending.append((self.clock.now + next(self.response_times_s, 0), query, concurrent.futures.Future()))
        return self.pending[-1][2]

    def wait(self, futures: list[concurrent.futures.Future[None]], timeout: float, _first_completed: str) -> None:
        next_at = min(at for at, _query, future in self.pending if future in futures)
        self.clock.now += max(0, min(timeout, next_at - self.clock.now))
        for at, query, future in self.pending:
            if at <= self.clock.now + 1e-9:
                future.set_result(query())
        self.pending = [request for request in self.pending if not request[2].done()]

    # The node's RPC port

    def raft_node(self) -> dict[str, t.Any] | None:
        self.rpc_queries += 1
        if self.rpc_error:
            raise self.rpc_error
        return {"is_leader": self.leader == self.node_id, "node_id": self.node_id}

    def state(self) -> dict[str, t.Any]:
        return {"height": self.height}

    def is_active(self) -> bool:
        return self.has_follower_role

    is_connected = is_active

    # Its Raft port

    def query_member(self, address: str, **_timeout: float) -> RaftMember:
        assert address == "raft:1"
        if self.raft_error:
            raise self.raft_error
        return RaftMember(self.node_id, "advertised:1", self.term, len(self.earlier) + 1)

    def has_leader(self, address: str, leader_id: str, leader_address: str, **_timeout: float) -> bool:
        assert (address, leader_address) == ("raft:1", "advertised:1")
        self.pre_votes += 1
        return self.leader in (leader_id, None)

    def has_no_leader(self, _address: str, _node_id: str, **_timeout: float) -> bool:
        self.pre_votes += 1
        return self.leader is None

    # Its process

    def find(self) -> int:
        self.searches += 1
        return PID

    def kill(self, pid: int) -> bool:
        self.killed_pids.append(pid)
        if self.is_killable:
            self.events.append((self.clock.now, KILLED))
            self.leader = None
        return self.is_killable

    # The other members

    def poll_last_indexes(self) -> dict[str, int]:
        return {address: index for address, index in self.others.items() if index}

    def request_election(self, address: str, term: int, delay_s: float) -> None:
        self.events.append((self.clock.now, f"{address} asked"))
        self.elections.append((term, round(delay_s, 3)))
        if self.do_transfers_work and all(self.others.values()):
            self.leader = address
