# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the guard intervenes against a new leader, and when it does not."""

from __future__ import annotations

import concurrent.futures
import itertools
import queue
import socket
import subprocess
import sys
import threading
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import leader_check
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.leader_check import LeaderCheck
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.node_process import NodeProcess
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.rule import (
    MAX_INTERVENTIONS,
    Leadership,
    Step,
    next_step,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import (
    LOGGED_HEIGHT,
    UNGUARDED_HEIGHT,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import FakeClock
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of


class FakeMember:
    """A fake member whose Raft log has block 205. It records what its guard does."""

    def __init__(self, clock: FakeClock, directory: Path) -> None:
        self.clock, self.directory = clock, directory
        self.log = directory / "raft-log.db"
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
        self.has_process = True
        self.transaction = 1
        self.age = 1000.0
        """Of the node's process, in seconds."""
        self.write(term=2)
        self.start()

    def start(self) -> None:
        """Restart the guard."""
        addresses = list(self.others)
        member = GuardConfig("node-1", str(self.log), "127.0.0.1:1", "127.0.0.1:2", addresses, 1.0, str(self.directory))
        others, node = t.cast(leader_check.Peers, self), t.cast(leader_check.NodeClient, self)
        process = t.cast(NodeProcess, self)
        self.guard = LeaderCheck(member, peers=others, node=node, process=process, clock=self.clock)

    def write(self, *, term: int, is_elected: bool = False, has_block: bool = False) -> None:
        """Write a log with the newest block of an earlier leader, and the beginning of ``term``."""
        first = self.newest + 1 - self.logged
        entries = [entry(0, block(height, 77), term=1) for height in range(first, self.newest + 1)]
        entries += [entry(1, term=term)] * is_elected + [entry(0, block(self.newest + 1), term=term)] * has_block
        self.transaction += 1
        self.log.write_bytes(log_of(entries, transaction=self.transaction))

    def follow(self) -> None:
        """Let the guard see this member as a follower for a moment."""
        self.leads = False
        self.guard.poll()
        self.guard.poll_role()
        self.clock.sleep(0.5)
        self.leads = True

    def elect(self, *, term: int = 3, seconds: float = 3) -> list[tuple[float, str]]:
        """Elect this member in ``term``, and return the guard's actions with their times since the election."""
        began, self.events = self.clock.now, []
        self.guard.poll()
        self.write(term=term, is_elected=True)
        while self.clock.now < began + seconds:
            self.clock.sleep(self.guard.interval_s)
            self.guard.poll()
        return [(round(at - began, 1), event) for at, event in self.events]

    def raft_node(self) -> dict[str, t.Any]:
        return {"is_leader": self.leads, "node_id": "node-1"}

    def state(self) -> dict[str, t.Any]:
        return {"height": self.height}

    def block(self, height: int) -> dict[str, t.Any]:
        if height > self.newest_stored:
            raise RpcError("not_found", "there is no such block")
        return {"height": height, "time_ns": self.time_ns}

    def poll_last_indexes(self) -> dict[str, int]:
        return {address: index for address, index in self.others.items() if index}

    def request_election(self, address: str) -> None:
        self.events.append((self.clock.now, f"{address} asked"))
        if sum(map(bool, self.others.values())) > len(self.others) // 2:
            self.leads = False

    def age_s(self) -> float:
        return self.age

    def kill(self) -> bool:
        self.events.append((self.clock.now, "node killed"))
        self.leads = not self.has_process
        return self.has_process


@pytest.fixture
def member(fake_clock: FakeClock, tmp_path: Path) -> FakeMember:
    return FakeMember(fake_clock, tmp_path)


def test_a_leader_that_has_every_block_is_left_alone(member: FakeMember, caplog) -> None:
    member.height = 205
    assert member.elect() == []
    assert not caplog.messages


def test_no_intervention_if_ev_node_adds_the_missing_block_itself(member: FakeMember) -> None:
    member.state = lambda: {"height": 205 if member.clock.now > 0.4 else 204}  # type: ignore[method-assign]
    assert member.elect() == []


def test_a_follower_is_left_alone(member: FakeMember) -> None:
    member.leads = False
    assert member.elect() == []


def test_leadership_goes_to_the_longest_log_if_the_others_are_a_quorum(member: FakeMember) -> None:
    member.others = {"node-2:1": 4, "node-3:1": 5}
    assert member.elect() == [(0.5, "node-3:1 asked")]


def test_the_node_is_killed_before_its_first_block_if_the_others_are_no_quorum(member: FakeMember) -> None:
    assert member.elect() == [(0.9, "node killed"), (0.9, "node-2:1 asked")]


def test_the_node_is_killed_if_the_leadership_transfer_fails(member: FakeMember) -> None:
    member.others = {"node-2:1": 4, "node-3:1": 4}
    member.request_election = lambda address: member.events.append((member.clock.now, address))  # type: ignore[method-assign]
    assert member.elect() == [(0.5, "node-2:1"), (0.9, "node killed"), (0.9, "node-2:1")]


def test_a_guard_that_was_delayed_gives_ev_node_the_time_for_its_own_check(member: FakeMember) -> None:
    member.guard.poll()
    member.clock.sleep(5)
    began = member.clock.now
    member.state = lambda: {"height": 205 if member.clock.now > began + 0.4 else 204}  # type: ignore[method-assign]
    assert member.elect() == []


@pytest.mark.parametrize(("age", "is_killed"), [(1000.0, False), (0.4, True)])
def test_a_node_that_lags_is_left_to_ev_node_if_this_process_has_followed(
    member: FakeMember, age: float, is_killed: bool
) -> None:
    """A node that was elected right after its start continues from its store, however old that is."""
    member.height, member.age = 150, age
    member.follow()
    assert bool(member.elect()) is is_killed


@pytest.mark.parametrize("response", [{"is_leader": True}, None, RpcError("refused", "closed")])
def test_a_node_that_received_raft_entries_before_it_had_a_role_has_not_followed(member: FakeMember, response) -> None:
    """Raft runs before ev-node takes a role and opens its RPC port. If it is elected by then, it fetches nothing."""
    member.height, member.age = 150, 5.0
    member.guard.poll()
    with mock.patch.object(member, "raft_node", side_effect=[response]):
        member.guard.poll_role()
    member.clock.sleep(0.5)
    assert member.elect() == [(0.9, "node killed"), (0.9, "node-2:1 asked")]


@pytest.mark.parametrize(("kind", "is_killed"), [("refused", True), ("timeout", False)])
def test_a_node_that_has_closed_its_rpc_port_no_longer_follows(member: FakeMember, kind: str, is_killed: bool) -> None:
    member.height, member.age = 150, 5.0
    member.follow()
    respond, opens_at = member.raft_node, member.clock.now + 0.2

    def raft_node() -> dict[str, t.Any]:
        if member.clock.now < opens_at:
            raise RpcError(kind, "no answer")
        return respond()

    member.raft_node = raft_node  # type: ignore[method-assign]
    assert bool(member.elect()) is is_killed


def test_the_role_is_queried_until_the_node_responds_and_again_when_the_log_grows(member: FakeMember) -> None:
    """A node without Raft logs a stack trace for each such request."""
    member.guard.poll()
    with mock.patch.object(member, "raft_node", side_effect=[RpcError("refused", "closed"), None, None]) as query:
        for _poll in range(4):
            member.guard.poll_role()
        assert query.call_count == 2
        member.logged += 1
        member.write(term=2)
        member.guard.poll()
        member.guard.poll_role()
        assert query.call_count == 3


def test_the_guard_waits_until_another_member_has_the_first_entry(member: FakeMember) -> None:
    """Only that entry commits the missing block. An unresponsive peer is no reason to stop a leader."""
    member.others = {"node-2:1": 3, "node-3:1": 0}
    assert member.elect() == []
    member.others["node-2:1"] = 4
    assert [event for _at, event in member.elect(term=4)] == ["node killed", "node-2:1 asked"]


@pytest.mark.parametrize("restarts", [False, True])
def test_without_a_proof_the_guard_intervenes_once_per_height(member: FakeMember, restarts: bool, caplog) -> None:
    """Whatever is wrong with the guard, and also after its own restart."""
    assert member.elect()
    member.leads = True
    if restarts:
        member.start()
    assert member.elect(term=4) == []
    intervention, alert = caplog.records
    assert (intervention.levelname, alert.levelname) == ("WARNING", "ERROR")
    assert alert.message.startswith(
        "ALERT: This member is the leader at height 204, but its Raft log already has block 205. This member remains"
    )
    assert (member.directory / UNGUARDED_HEIGHT).read_text() == "205"
    member.height, member.newest, member.leads = 205, 206, True
    assert member.elect(term=5), "another height"


def test_the_watch_service_learns_which_block_the_raft_log_has(member: FakeMember) -> None:
    """A node that lacks more than one of them does not start an election."""
    member.guard.poll()
    assert (member.directory / LOGGED_HEIGHT).read_text() == "205"
    member.write(term=2, has_block=True)
    member.guard.poll()
    assert (member.directory / LOGGED_HEIGHT).read_text() == "206"


@pytest.mark.parametrize(("missing", "logged"), [(1, 3), (2, 3), (100, 60)])
def test_with_a_proof_the_guard_intervenes_up_to_its_limit(member: FakeMember, missing: int, logged: int) -> None:
    """More than one is missing if a node is elected right after its start, and its peers are slow."""
    member.logged, member.others = logged, {"node-2:1": logged + 1, "node-3:1": 0}
    member.write(term=2)
    member.height = member.newest_stored = member.newest - missing
    member.time_ns, member.age = 77, 0.1
    member.clock.sleep(0.5)
    for term in range(3, 3 + MAX_INTERVENTIONS):
        member.leads = True
        assert member.elect(term=term)
    member.leads = True
    assert member.elect(term=99) == []


def test_a_node_that_has_the_block_proves_nothing(member: FakeMember) -> None:
    """Whatever height it gives as its newest."""
    member.time_ns, member.newest_stored = 77, 205
    assert member.elect()
    member.leads = True
    assert member.elect(term=4) == []


def test_no_intervention_if_it_cannot_be_recorded(member: FakeMember, caplog) -> None:
    (member.directory / "ended.json").mkdir()
    assert member.elect() == []
    assert "ALERT" in caplog.text


def test_an_unreadable_log_causes_one_transfer_if_the_others_are_a_quorum(member: FakeMember, monkeypatch) -> None:
    term = itertools.count(3)
    monkeypatch.setattr(
        leader_check, "query_member", lambda address, timeout: RaftMember("node-1", address, terms[-1], 3)
    )
    terms = [2]
    member.others = {"node-2:1": 4, "node-3:1": 4}

    def elect() -> list[str]:
        member.leads, member.events = True, []
        member.log.write_text("no log" * 1000)
        member.guard.poll()
        terms.append(next(term))
        for _poll in range(60):
            member.clock.sleep(member.guard.interval_s)
            member.guard.poll()
        return [event for _at, event in member.events]

    assert elect() == ["node-2:1 asked"]
    assert elect() == []
    member.start()
    assert elect() == [], "the guard did not see its election"
    member.others, member.height = {"node-2:1": 4, "node-3:1": 0}, 300
    assert elect() == [], "killing it would stop block production without a known reason"


def test_a_term_that_already_has_a_block_is_not_checked(member: FakeMember, caplog) -> None:
    member.write(term=3, is_elected=True, has_block=True)
    member.start()
    for _poll in range(60):
        member.guard.poll()
        member.clock.sleep(member.guard.interval_s)
    assert member.events == [] == caplog.messages, "the guard has started since, so nothing is known about that block"
    member.write(term=4, is_elected=True, has_block=True)
    member.guard.poll()
    assert "produced its first block as leader before the guard finished checking" in caplog.text


def test_a_node_that_drops_a_request_when_it_becomes_the_leader_is_asked_again(member: FakeMember) -> None:
    """Its client then takes it for a node without Raft."""
    answers = itertools.chain([None, None], itertools.repeat({"is_leader": True, "node_id": "node-1"}))
    member.raft_node = lambda: next(answers)  # type: ignore[method-assign,assignment,return-value]
    assert member.elect(seconds=0.9)


def test_an_unresponsive_node_is_left_alone(member: FakeMember) -> None:
    def refuse() -> dict[str, t.Any]:
        raise RpcError("refused", "down")

    member.raft_node = refuse  # type: ignore[method-assign]
    assert member.elect() == []


def test_the_rule_never_intervenes_twice_without_a_proof() -> None:
    truths = (False, True)
    for lacks, holders, checked, last, handed in itertools.product((*truths, None), range(5), truths, truths, truths):
        leadership = Leadership(lacks, holders, 3, checked, last, handed, interventions=1)
        assert next_step(leadership) in (Step.LEAD, Step.WAIT)


def test_only_the_process_that_listens_on_the_port_is_killed() -> None:
    program = "import socket, sys; s = socket.create_server(('127.0.0.1', 0)); print(s.getsockname()[1], flush=True)"
    processes = [
        subprocess.Popen([sys.executable, "-c", f"{program}; sys.stdin.read()"], stdin=-1, stdout=-1, text=True)
        for _number in range(2)
    ]
    try:
        ports = [int(t.cast(t.IO[str], process.stdout).readline()) for process in processes]
        node = NodeProcess(ports[0], "chain.service")
        assert node.age_s() > 0 == NodeProcess(0, "chain.service").age_s()
        assert node.kill()
        assert processes[0].wait(30) == -9
        assert processes[1].poll() is None
        assert not node.kill()
    finally:
        for process in processes:
            process.kill()
            process.communicate()


def test_an_unresponsive_member_does_not_block_the_poll() -> None:
    with socket.create_server(("127.0.0.1", 0)) as unresponsive:
        others = leader_check.Peers([f"127.0.0.1:{unresponsive.getsockname()[1]}"])
        assert others.poll_last_indexes() == {} == others.poll_last_indexes()


def test_peers_report_each_response_once_and_are_not_asked_twice_at_a_time(monkeypatch) -> None:
    requests: list[tuple[str, concurrent.futures.Future[int]]] = []

    def submit(_pool: object, _query: object, address: str) -> concurrent.futures.Future[int]:
        requests.append((address, concurrent.futures.Future()))
        return requests[-1][1]

    monkeypatch.setattr(concurrent.futures.ThreadPoolExecutor, "submit", submit)
    peers = leader_check.Peers(["fast", "down", "slow"])
    assert peers.poll_last_indexes() == {}
    requests[0][1].set_result(7)
    requests[1][1].set_exception(RpcError("refused", "down"))
    assert peers.poll_last_indexes() == {"fast": 7}
    assert peers.poll_last_indexes() == {}
    assert [address for address, _request in requests] == ["fast", "down", "slow", "fast", "down"]


def test_an_election_is_requested_while_every_peer_has_an_unanswered_query(monkeypatch) -> None:
    released, requests = threading.Event(), queue.SimpleQueue()
    monkeypatch.setattr(leader_check, "_query_last_index", lambda _address: released.wait(120))
    monkeypatch.setattr(
        leader_check, "trigger_election", lambda address, timeout, has_log: requests.put((address, has_log))
    )
    peers = leader_check.Peers(["node-2:1", "node-3:1"])
    try:
        peers.poll_last_indexes()
        peers.request_election("node-2:1")
        assert requests.get(timeout=30) == ("node-2:1", True)
    finally:
        released.set()


@pytest.mark.parametrize(("missing", "is_killed"), [(1, True), (2, False)])
def test_a_former_follower_fetches_missing_blocks_only_if_it_lacks_several(
    member: FakeMember, missing: int, is_killed: bool
) -> None:
    member.height = member.newest - missing
    member.follow()
    assert bool(member.elect()) is is_killed


def test_a_former_follower_is_still_checked_when_it_has_fetched_all_but_one_block(member: FakeMember) -> None:
    member.follow()
    member.state = lambda: {"height": 204 if member.clock.now > 2 else 150}  # type: ignore[method-assign]
    assert [event for _at, event in member.elect()] == ["node killed", "node-2:1 asked"]


@pytest.mark.parametrize(("leads", "height", "queries"), [(False, 204, 1), (True, 205, 1), (True, 204, 10)])
def test_the_node_is_not_queried_more_than_needed(member: FakeMember, leads: bool, height: int, queries: int) -> None:
    """One response settles a follower or a complete leader. A suspect is left alone during ev-node's own check."""
    member.leads, member.height = leads, height
    with mock.patch.object(member, "raft_node", wraps=member.raft_node) as query:
        member.elect()
    assert 1 <= query.call_count <= queries


@pytest.mark.parametrize(("holders", "first_action"), [(2, "node killed"), (3, "node-2:1 asked")])
def test_three_of_five_members_are_a_quorum(member: FakeMember, holders: int, first_action: str) -> None:
    member.others = {f"node-{number + 2}:1": 4 * (number < holders) for number in range(4)}
    member.start()
    assert member.elect()[0][1] == first_action


@pytest.mark.parametrize(("third", "killed"), [(0, "The node was killed, and "), (4, "")])
def test_the_journal_has_what_the_guard_did(member: FakeMember, third: int, killed: str, caplog) -> None:
    member.others["node-3:1"] = third
    member.elect()
    (message,) = caplog.messages
    assert message.endswith(f"has block 205. {killed}node-2:1 was asked to take over leadership.")


@pytest.mark.parametrize("fault", ["could not be killed", "cannot save its state"])
def test_a_failed_intervention_causes_one_alert(member: FakeMember, fault: str, monkeypatch, caplog) -> None:
    def write_atomic(path: str, data: bytes, mode: int) -> None:
        if path.endswith("ended.json") and "save" in fault:
            raise HaError("the disk is full")
        Path(path).write_bytes(data)

    monkeypatch.setattr(leader_check, "write_atomic", write_atomic)
    member.has_process = False
    member.elect()
    (message,) = caplog.messages
    assert fault in message and "may double-sign block 205" in message
    assert (member.directory / UNGUARDED_HEIGHT).read_text() == "205"


def test_other_services_can_read_the_guards_files(member: FakeMember) -> None:
    member.elect()
    assert {(member.directory / name).stat().st_mode & 0o777 for name in (LOGGED_HEIGHT, "ended.json")} == {0o644}


def test_a_damaged_record_counts_as_the_maximum_number_of_interventions(member: FakeMember) -> None:
    (member.directory / "ended.json").write_text("{")
    member.time_ns = 77
    assert member.elect() == []


@pytest.mark.parametrize(("logged", "is_proven"), [(19, False), (20, True)])
def test_a_short_log_without_the_nodes_block_proves_nothing(member: FakeMember, logged: int, is_proven: bool) -> None:
    """A compaction leaves more blocks, so the log reader may be wrong."""
    member.logged, member.others = logged, {"node-2:1": logged + 1, "node-3:1": 0}
    member.write(term=2)
    member.height = member.newest_stored = 100
    assert member.elect()
    member.leads = True
    assert bool(member.elect(term=4)) is is_proven


def test_an_unreadable_log_is_reported_once_until_it_recovers(member: FakeMember, monkeypatch, caplog) -> None:
    monkeypatch.setattr(leader_check, "query_member", mock.Mock(side_effect=HaError("down")))
    for alerts in (1, 2):
        member.log.write_text("no log" * 1000)
        member.guard.poll()
        member.guard.poll()
        assert caplog.text.count("Cannot read the Raft log") == alerts
        member.write(term=2)
        member.guard.poll()


def test_an_unchanged_log_is_not_read_again(member: FakeMember, monkeypatch) -> None:
    monkeypatch.setattr(leader_check, "last_write", lambda _path: (1, 2, member.transaction))
    with mock.patch.object(leader_check, "last_transaction", wraps=leader_check.last_transaction) as read:
        member.guard.poll()
        member.guard.poll()
        member.write(term=3)
        member.guard.poll()
    assert read.call_count == 2


def test_a_guard_that_starts_between_an_election_and_its_first_block_intervenes(member: FakeMember) -> None:
    member.write(term=3, is_elected=True)
    member.start()
    assert member.elect()


def test_a_block_before_the_end_of_the_check_causes_one_alert_with_the_reason(member: FakeMember, caplog) -> None:
    member.others = {"node-2:1": 0, "node-3:1": 0}
    member.elect()
    member.write(term=3, is_elected=True, has_block=True)
    member.guard.poll()
    member.guard.poll()
    (message,) = caplog.messages
    assert message.endswith("0 other members have the first entry of its term.")
