# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the run_monitor service transfers leadership away from a leader that produces no blocks."""

from __future__ import annotations

import math
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._election import successor as successor_module
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import stalled_leader
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.stalled_leader import (
    POLL_INTERVAL_S,
    Cluster,
    StalledLeaderMonitor,
)


class FakeMember:
    """A node with its execution client. It leads from the beginning; ``height`` may be a function of the time."""

    def __init__(self, clock, height=100, *, chain=100, client=100, leads=True, node_id="node-1"):
        self.clock, self.height, self.chain, self.client = clock, height, chain, client
        self.leads, self.node_id = leads, node_id
        self.is_lazy = False

    def raft_node(self):
        if self.leads is None:
            raise RpcError("refused", "down")
        return {"is_leader": self.leads, "node_id": self.node_id}

    def poll_height(self):
        return self.height(self.clock.now) if callable(self.height) else self.height

    def ready(self):
        return self.is_lazy, "UNREADY: aggregator not producing blocks at expected rate"

    def p2p_head(self):
        return {"height": max(self.chain, self.poll_height()), "hash": None}

    def block(self, _height):
        if self.client is None:
            raise RpcError("timeout", "no answer")
        return {"height": self.client}


@pytest.fixture
def run_monitor(fake_clock, monkeypatch):
    """Monitor a member for some seconds. Return the time and the target of each leadership transfer."""
    indexes, asked = {"node-2:1": 300, "node-3:1": 300}, []

    def ask(address):
        if indexes[address] is None:
            raise RaftProbeError("down")
        return RaftMember("a member", address, 1, indexes[address])

    monkeypatch.setattr(stalled_leader, "query_member", ask)
    monkeypatch.setattr(stalled_leader, "trigger_election", lambda address: asked.append((fake_clock.now, address)))

    def call(member, seconds, *, others=None, has_client=True, **options):
        indexes.update(others or {})
        cluster = Cluster("node-1", list(indexes), 1.0)
        monitor = StalledLeaderMonitor(
            cluster, member, member if has_client else None, fake_clock, is_lazy=member.is_lazy, **options
        )
        while fake_clock.now < seconds:
            monitor.poll()
            fake_clock.sleep(POLL_INTERVAL_S)
        return asked

    return call


@pytest.mark.parametrize(
    ("change", "within_s"),
    [({"client": None}, 4), ({"client": 0}, 4), ({"client": 99}, 4), ({"chain": 300}, 4), ({}, 9)],
    ids=["its client hangs", "its client lags", "its client lacks one block", "its node lags", "unknown cause"],
)
def test_a_stalled_leader_transfers_leadership(run_monitor, fake_clock, change, within_s):
    ((at, successor),) = run_monitor(FakeMember(fake_clock, **change), 15)
    assert successor == "node-2:1"
    assert within_s - 1.5 < at <= within_s


@pytest.mark.parametrize(
    "change",
    [
        {"height": lambda now: int(now)},
        {"leads": False, "client": None, "chain": 300},
        {"leads": None},
        {"node_id": "node-1-2", "client": None},
    ],
    ids=["it produces blocks", "it follows", "it is down", "it is a member of a later cluster"],
)
def test_any_other_member_is_left_alone(run_monitor, fake_clock, change):
    assert run_monitor(FakeMember(fake_clock, **change), 600, has_client="client" in change) == []


def test_a_stalled_leader_is_replaced_although_it_reports_that_it_is_ready(run_monitor, fake_clock):
    member = FakeMember(fake_clock)
    member.ready = lambda: (True, "READY")
    assert run_monitor(member, 9)


def test_an_idle_lazy_chain_is_left_alone(run_monitor, fake_clock):
    """Its node knows that the next block is not due."""
    member = FakeMember(fake_clock)
    member.is_lazy = True
    assert run_monitor(member, 600) == []


def test_a_client_that_hangs_briefly_causes_no_election(run_monitor, fake_clock):
    """On an idle lazy chain the newest block is old already."""
    member = FakeMember(fake_clock)
    member.is_lazy = True

    def block(_height):
        if 60 <= fake_clock.now < 61:
            raise RpcError("timeout", "no answer")
        return {"height": 100}

    member.block = block
    assert run_monitor(member, 600) == []


def test_the_member_with_the_longest_raft_log_is_asked(run_monitor, fake_clock):
    assert run_monitor(FakeMember(fake_clock), 10, others={"node-2:1": 290})[0][1] == "node-3:1"


@pytest.mark.parametrize("fault", ["restarted", "lags"])
def test_a_broken_member_is_not_asked_although_its_log_is_the_longest(run_monitor, fake_clock, monkeypatch, fault):
    responses = [RaftProbeError("down") if fault == "restarted" else None, None]
    monkeypatch.setattr(successor_module, "check_running", mock.Mock(side_effect=responses))
    monkeypatch.setattr(
        successor_module, "request", lambda url, **_limits: mock.Mock(status=503 if "node-2" in url else 200)
    )
    successors = successor_module.Successors(["node-2:1", "node-3:1"], 9100, fake_clock)
    successors.poll()
    transfers = run_monitor(FakeMember(fake_clock), 30, others={"node-2:1": 301}, successors=successors)
    assert [address for _at, address in transfers] == ["node-3:1", "node-3:1"]


def test_no_transfer_if_no_other_member_responds(run_monitor, fake_clock):
    assert run_monitor(FakeMember(fake_clock), 30, others={"node-2:1": None, "node-3:1": None}) == []


class Chain:
    """Members with a watch service each. A block takes the leader ``work_s``, or forever if its client is frozen."""

    def __init__(self, clock, monkeypatch, work_s, *, frozen=()):
        self.clock, self.work_s, self.frozen = clock, work_s, frozen
        self.height, self.produced_at, self.elections = 100, clock.now, []
        self.elect("node-1")
        names = ["node-1", "node-2", "node-3"]
        self.services = [
            StalledLeaderMonitor(
                Cluster(name, names[at + 1 :] + names[:at], 1.0), *[ChainMember(self, name)] * 2, clock
            )
            for at, name in enumerate(names)
        ]
        monkeypatch.setattr(stalled_leader, "query_member", lambda address: RaftMember(address, address, 1, 300))
        monkeypatch.setattr(stalled_leader, "trigger_election", self.elect)

    def elect(self, name):
        """A new leader waits for a block time before it begins a block, and what the old one has begun is lost."""
        self.leader, self.begun_at = name, self.clock.now + 1
        self.elections.append(self.clock.now)

    def run(self, seconds):
        """Return how many blocks were produced."""
        height, end = self.height, self.clock.now + seconds
        while self.clock.now < end:
            if self.leader not in self.frozen and self.clock.now - self.begun_at >= self.work_s:
                self.height, self.produced_at, self.begun_at = self.height + 1, self.clock.now, self.clock.now
            for service in self.services:
                service.poll()
            self.clock.sleep(POLL_INTERVAL_S)
        return self.height - height


class ChainMember:
    """A member's node and its execution client."""

    def __init__(self, chain, name):
        self.chain, self.name = chain, name

    def raft_node(self):
        return {"is_leader": self.chain.leader == self.name, "node_id": self.name}

    def poll_height(self):
        return self.chain.height

    def ready(self):
        return self.chain.clock.now - self.chain.produced_at < 5, ""

    def p2p_head(self):
        return {"height": self.chain.height, "hash": None}

    def block(self, _height):
        if self.name in self.chain.frozen:
            raise RpcError("timeout", "no answer")
        return {"height": self.chain.height}


@pytest.mark.parametrize(
    ("work_s", "frozen"),
    [(math.inf, ()), (1, ("node-1", "node-2", "node-3"))],
    ids=["unknown cause", "all clients are frozen"],
)
def test_elections_back_off_if_no_member_can_produce_blocks(fake_clock, monkeypatch, work_s, frozen):
    chain = Chain(fake_clock, monkeypatch, work_s, frozen=frozen)
    chain.run(7200)
    assert len(chain.elections) <= 40
    assert chain.run(3600) == 0 and sum(at >= 7200 for at in chain.elections) <= 3


def test_the_third_leader_is_elected_soon_if_two_wait_for_their_peers(fake_clock, monkeypatch):
    """ev-node does that if no peer has the newest block's header, and both were started recently."""
    chain = Chain(fake_clock, monkeypatch, 1, frozen=("", "node-1", "node-2"))
    monkeypatch.setattr(ChainMember, "block", lambda self, _height: {"height": self.chain.height})
    chain.leader = ""
    assert chain.run(8) == 0, "without a leader"
    chain.elect("node-1")
    assert chain.run(21) > 0
    assert chain.leader == "node-3"


def test_a_chain_whose_members_are_all_slow_keeps_its_leader(fake_clock, monkeypatch):
    chain = Chain(fake_clock, monkeypatch, 12)
    assert chain.run(3600) >= 0.95 * 3600 / 12
    assert len(chain.elections) <= 5


def test_a_member_with_a_frozen_client_never_leads_for_long(fake_clock, monkeypatch):
    """However often it is elected."""
    chain = Chain(fake_clock, monkeypatch, 1, frozen=("node-2",))
    for _time in range(10):
        chain.run(30)
        chain.elect("node-2")
        assert chain.run(8) > 0


@pytest.mark.parametrize("blocks", [0, 3])
@pytest.mark.parametrize("outage_s", [110, 3600])
def test_an_outage_gives_the_next_stalled_leader_no_more_time(fake_clock, monkeypatch, outage_s, blocks):
    chain = Chain(fake_clock, monkeypatch, 1, frozen=("", "node-2"))
    monkeypatch.setattr(ChainMember, "block", lambda self, _height: {"height": self.chain.height})
    chain.run(10)
    chain.leader = ""
    chain.run(outage_s)
    chain.elect("node-1")
    assert chain.run(blocks + 1.5) == blocks
    chain.elect("node-2")
    assert chain.run(12) > 0


def test_a_leader_with_early_clients_may_finish_its_wait_for_peers(fake_clock, run_monitor):
    assert run_monitor(FakeMember(fake_clock), 40, has_early_clients=lambda: True) == [(38, "node-2:1")]


def test_a_leader_that_gets_clients_at_the_last_moment_is_not_replaced_with_their_transactions(fake_clock, run_monitor):
    admission = stalled_leader.Admission(fake_clock)

    def height(now):
        if now == 8:  # its first block is in the Raft log, but not yet in its store
            assert admission.try_admit()
        return 100

    assert [at for at, _successor in run_monitor(FakeMember(fake_clock, height), 20, admission=admission)] == [16]


@pytest.fixture
def write_log(fake_clock, monkeypatch, run_monitor):
    """Let the Raft log grow by one entry every ``entry_s``. The members in ``busy`` do not respond."""

    def call(entry_s, busy=()):
        def ask(address):
            if address in busy:
                raise RaftProbeError("no answer")
            return RaftMember(address, address, 1, 300 + int(fake_clock.now / entry_s))

        monkeypatch.setattr(stalled_leader, "query_member", ask)

    return call


@pytest.mark.parametrize("busy", [(), ("node-1:1",)], ids=["own port responds", "own port waits for the disk"])
@pytest.mark.parametrize("entry_s", [2.4, 4, 6])
def test_the_first_slow_block_causes_no_election(run_monitor, write_log, fake_clock, entry_s, busy):
    write_log(entry_s, busy)
    member = FakeMember(fake_clock, lambda now: 100 + int(now / (3 * entry_s)))
    assert run_monitor(member, 300, has_client=False, raft_address="node-1:1") == []


@pytest.mark.parametrize(
    ("entry_s", "change", "within_s"),
    [(math.inf, {}, 9), (1, {}, 14), (1, {"client": None}, 4)],
    ids=["its disk hangs", "it writes only barriers", "its client hangs"],
)
def test_a_stall_is_no_slow_disk(run_monitor, write_log, fake_clock, entry_s, change, within_s):
    write_log(entry_s)
    assert run_monitor(FakeMember(fake_clock, **change), within_s, raft_address="node-1:1")
