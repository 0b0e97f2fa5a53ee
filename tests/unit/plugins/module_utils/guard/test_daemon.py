# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the guard of a member ends a leadership, and when it leaves it alone."""

from __future__ import annotations

import itertools
import socket
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import daemon as guard
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.daemon import Guard, Guarded
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.node_process import NodeProcess
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.rule import (
    MOST_ENDED,
    Leadership,
    Step,
    next_step,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from tests.unit.plugins.conftest import FakeClock
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of


class Member:
    """A member of three or five whose Raft log has block 205, and what its guard does."""

    def __init__(self, clock: FakeClock, folder: Path) -> None:
        self.clock, self.folder = clock, folder
        self.log = folder / "raft-log.db"
        self.height, self.leads = 204, True
        self.newest = 205
        """The block of an earlier leader in this member's Raft log."""
        self.logged = 3
        """How many blocks of that leader the log has."""
        self.others: dict[str, int] = {"node-2:1": 4, "node-3:1": 0}
        """The last index in the Raft logs of the other members; this leader's first entry is the fourth."""
        self.time_ns = 78
        """Of the newest block in its store. The one in the Raft log is of 77, so nothing is proven."""
        self.newest_stored = 204
        self.events: list[tuple[float, str]] = []
        self.sentences: list[str] = []
        self.has_process = True
        self.transaction = 1
        self.age = 1000.0
        """Of the node's process, in seconds."""
        self.write(term=2)
        self.start()

    def start(self) -> None:
        """Start the guard anew."""
        addresses = list(self.others)
        member = Guarded("node-1", str(self.log), "127.0.0.1:1", "127.0.0.1:2", addresses, 1.0, str(self.folder))
        others, node = t.cast(guard.Others, self), t.cast(guard.NodeClient, self)
        process = t.cast(NodeProcess, self)
        self.guard = Guard(member, others=others, node=node, process=process, clock=self.clock)

    def write(self, *, term: int, is_elected: bool = False, has_block: bool = False) -> None:
        """Write a log with the newest block of an earlier leader, and the beginning of ``term``."""
        first = self.newest + 1 - self.logged
        entries = [entry(0, block(height, 77), term=1) for height in range(first, self.newest + 1)]
        entries += [entry(1, term=term)] * is_elected + [entry(0, block(self.newest + 1), term=term)] * has_block
        self.transaction += 1
        self.log.write_bytes(log_of(entries, transaction=self.transaction))

    def elect(self, *, term: int = 3, seconds: float = 3) -> list[tuple[float, str]]:
        """Have this member be elected in ``term``, and return what the guard did, by the time since then."""
        began, self.events = self.clock.now, []
        self.guard.look()
        self.write(term=term, is_elected=True)
        while self.clock.now < began + seconds:
            self.clock.sleep(self.guard.interval_s)
            self.sentences.append(self.guard.look())
        return [(round(at - began, 1), event) for at, event in self.events]

    def raft_node(self) -> dict[str, t.Any]:
        return {"is_leader": self.leads, "node_id": "node-1"}

    def state(self) -> dict[str, t.Any]:
        return {"height": self.height}

    def block(self, height: int) -> dict[str, t.Any]:
        if height > self.newest_stored:
            raise RpcError("not_found", "there is no such block")
        return {"height": height, "time_ns": self.time_ns}

    def last_indexes(self) -> dict[str, int]:
        return {address: index for address, index in self.others.items() if index}

    def have_stand(self, address: str) -> None:
        self.events.append((self.clock.now, f"{address} stands"))
        if sum(map(bool, self.others.values())) > len(self.others) // 2:
            self.leads = False

    def age_s(self) -> float:
        return self.age

    def end(self) -> bool:
        self.events.append((self.clock.now, "process ended"))
        self.leads = not self.has_process
        return self.has_process


@pytest.fixture
def member(fake_clock: FakeClock, tmp_path: Path) -> Member:
    return Member(fake_clock, tmp_path)


def test_a_leader_that_has_every_block_is_left_alone(member: Member) -> None:
    member.height = 205
    assert member.elect() == []
    assert not any(member.sentences)


def test_a_block_that_ev_node_takes_over_by_itself_costs_no_leadership(member: Member) -> None:
    member.state = lambda: {"height": 205 if member.clock.now > 0.4 else 204}  # type: ignore[method-assign]
    assert member.elect() == []


def test_a_follower_is_left_alone(member: Member) -> None:
    member.leads = False
    assert member.elect() == []


def test_where_the_others_are_a_quorum_the_one_with_the_longest_log_leads_next(member: Member) -> None:
    member.others = {"node-2:1": 4, "node-3:1": 5}
    assert member.elect() == [(0.5, "node-3:1 stands")]


def test_where_they_are_none_the_process_is_ended_right_before_the_first_block(member: Member) -> None:
    assert member.elect() == [(0.9, "process ended"), (0.9, "node-2:1 stands")]


def test_the_process_of_a_leader_that_stays_in_spite_of_the_request_is_ended(member: Member) -> None:
    member.others = {"node-2:1": 4, "node-3:1": 4}
    member.have_stand = lambda address: member.events.append((member.clock.now, address))  # type: ignore[method-assign]
    assert member.elect() == [(0.5, "node-2:1"), (0.9, "process ended"), (0.9, "node-2:1")]


def test_a_guard_that_was_delayed_gives_ev_node_the_time_for_its_own_check(member: Member) -> None:
    member.guard.look()
    member.clock.sleep(5)
    began = member.clock.now
    member.state = lambda: {"height": 205 if member.clock.now > began + 0.4 else 204}  # type: ignore[method-assign]
    assert member.elect() == []


@pytest.mark.parametrize(("age", "is_ended"), [(1000.0, False), (0.4, True)])
def test_a_node_that_lags_is_left_to_ev_node_if_it_has_followed(member: Member, age: float, is_ended: bool) -> None:
    """One that was elected right after its start makes the next block after its store, however old that is."""
    member.height, member.age = 150, age
    member.guard.look()
    member.clock.sleep(0.5)
    assert bool(member.elect()) is is_ended


def test_until_another_member_has_the_first_entry_the_leader_goes_on(member: Member) -> None:
    """Only that entry commits the missing block. A silent peer is no reason to stop a leader."""
    member.others = {"node-2:1": 3, "node-3:1": 0}
    assert member.elect() == []
    member.others["node-2:1"] = 4
    assert [event for _at, event in member.elect(term=4)] == ["process ended", "node-2:1 stands"]


@pytest.mark.parametrize("restarts", [False, True])
def test_without_a_proof_no_second_leadership_is_ended_at_one_height(member: Member, restarts: bool) -> None:
    """Whatever is wrong with the guard, and also after its own restart."""
    assert member.elect()
    member.leads = True
    if restarts:
        member.start()
    assert member.elect(term=4) == []
    (alert,) = filter(None, member.sentences[60:])
    assert alert.startswith(
        "ALERT: This member is the leader at height 204, but its Raft log already has block 205. This member remains"
    )
    assert (member.folder / guard.UNGUARDED).read_text() == "205"
    member.height, member.newest, member.leads = 205, 206, True
    assert member.elect(term=5), "another height"


def test_the_watch_service_learns_which_block_the_raft_log_has(member: Member) -> None:
    """A node that lacks more than one of them does not stand for election."""
    member.guard.look()
    assert (member.folder / guard.LOGGED).read_text() == "205"
    member.write(term=2, has_block=True)
    member.guard.look()
    assert (member.folder / guard.LOGGED).read_text() == "206"


@pytest.mark.parametrize(("missing", "logged"), [(1, 3), (2, 3), (100, 60)])
def test_a_leader_gives_up_as_often_as_needed_for_blocks_that_are_proven(
    member: Member, missing: int, logged: int
) -> None:
    """More than one is missing where a node is elected right after its start, and its peers are slow."""
    member.logged, member.others = logged, {"node-2:1": logged + 1, "node-3:1": 0}
    member.write(term=2)
    member.height = member.newest_stored = member.newest - missing
    member.time_ns, member.age = 77, 0.1
    member.clock.sleep(0.5)
    for term in range(3, 3 + MOST_ENDED):
        member.leads = True
        assert member.elect(term=term)
    member.leads = True
    assert member.elect(term=99) == []


def test_a_node_that_has_the_block_proves_nothing(member: Member) -> None:
    """Whatever height it gives as its newest."""
    member.time_ns, member.newest_stored = 77, 205
    assert member.elect()
    member.leads = True
    assert member.elect(term=4) == []


def test_nothing_is_ended_that_cannot_be_remembered(member: Member) -> None:
    (member.folder / "ended.json").mkdir()
    assert member.elect() == []
    assert "ALERT" in "".join(member.sentences)


def test_a_leader_without_a_readable_log_hands_on_once_if_the_others_are_a_quorum(member: Member, monkeypatch) -> None:
    term = itertools.count(3)
    monkeypatch.setattr(guard, "ask", lambda address, timeout: RaftMember("node-1", address, terms[-1], 3))
    terms = [2]
    member.others = {"node-2:1": 4, "node-3:1": 4}

    def elect() -> list[str]:
        member.leads, member.events = True, []
        member.log.write_text("no log" * 1000)
        member.guard.look()
        terms.append(next(term))
        for _look in range(60):
            member.clock.sleep(member.guard.interval_s)
            member.sentences.append(member.guard.look())
        return [event for _at, event in member.events]

    assert elect() == ["node-2:1 stands"]
    assert elect() == []
    member.start()
    assert elect() == [], "nobody saw its election"
    member.others, member.height = {"node-2:1": 4, "node-3:1": 0}, 300
    assert elect() == [], "its process would end, and the chain stand, for nothing that is known"


def test_a_leadership_that_has_made_its_first_block_is_not_judged(member: Member) -> None:
    member.write(term=3, is_elected=True, has_block=True)
    member.start()
    for _look in range(60):
        assert member.guard.look() == "", "the guard has started since, so nothing is known of that block"
        member.clock.sleep(member.guard.interval_s)
    assert member.events == []
    member.write(term=4, is_elected=True, has_block=True)
    assert "produced its first block as leader before the guard finished checking" in member.guard.look()


def test_a_node_that_drops_a_request_when_it_becomes_the_leader_is_asked_again(member: Member) -> None:
    """Its client then takes it for a node without Raft."""
    answers = itertools.chain([None, None], itertools.repeat({"is_leader": True, "node_id": "node-1"}))
    member.raft_node = lambda: next(answers)  # type: ignore[method-assign,assignment,return-value]
    assert member.elect(seconds=0.9)


def test_a_node_that_does_not_answer_is_left_alone(member: Member) -> None:
    def refuse() -> dict[str, t.Any]:
        raise RpcError("refused", "down")

    member.raft_node = refuse  # type: ignore[method-assign]
    assert member.elect() == []


def test_no_leadership_is_ended_twice_without_a_proof_in_any_situation() -> None:
    truths = (False, True)
    for lacks, holders, checked, last, handed in itertools.product((*truths, None), range(5), truths, truths, truths):
        leadership = Leadership(lacks, holders, 3, checked, last, handed, ended=1)
        assert next_step(leadership) in (Step.LEAD, Step.WAIT)


def test_only_the_process_that_listens_at_the_port_is_ended() -> None:
    program = "import socket, sys; s = socket.create_server(('127.0.0.1', 0)); print(s.getsockname()[1], flush=True)"
    processes = [
        subprocess.Popen([sys.executable, "-c", f"{program}; sys.stdin.read()"], stdin=-1, stdout=-1, text=True)
        for _number in range(2)
    ]
    try:
        ports = [int(t.cast(t.IO[str], process.stdout).readline()) for process in processes]
        node = NodeProcess(ports[0], "chain.service")
        assert node.age_s() > 0 == NodeProcess(0, "chain.service").age_s()
        assert node.end()
        assert processes[0].wait(30) == -9
        assert processes[1].poll() is None
        assert not node.end()
    finally:
        for process in processes:
            process.kill()
            process.communicate()


def test_a_silent_member_delays_no_question_to_another_one() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        others = guard.Others([f"127.0.0.1:{silent.getsockname()[1]}"])
        assert others.last_indexes() == {} == others.last_indexes()
