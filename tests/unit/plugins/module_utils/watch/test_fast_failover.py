# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a follower replaces a dead leader, and when it waits for Raft."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import (
    RaftMember,
    RaftProbeError,
    RaftTimeoutError,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import fast_failover
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.fast_failover import (
    POLL_INTERVAL_S,
    FailoverMonitor,
)

DIES_S = 10.4


class Cluster:
    """Five members, seen from one of them. A block a second until ``DIES_S``; then ``gone`` members stop responding.

    ``leader``: whom this member follows from then on; None if it has no leader. ``returned``: a restarted ex-leader.
    """

    def __init__(
        self,
        clock,
        gone,
        *,
        leader="node-1",
        returned="",
        grows=False,
        lost_packets=0,
        logs=None,
        votes_s=None,
        lacks=0,
        returns_s=None,
        slow_until=0.0,
    ):
        self.clock, self.gone, self.leader, self.grows = clock, set(gone), leader, grows
        self.returned, self.lost_packets, self.votes_s, self.lacks = returned, lost_packets, votes_s, lacks
        self.returns_s, self.slow_until = returns_s, slow_until
        self.members = {f"node-{n}": f"10.0.0.{n}:5001" for n in range(1, 6)}
        self.logs = {**dict.fromkeys(self.members, 70), **(logs or {})}
        self.elections, self.elected_at, self.disconnect, self.elected = [], 0.0, set(), "node-2"
        self.pre_votes = []
        self.flushing = set()
        """Members that are running, but answer no request after ``DIES_S``."""

    def name(self, address):
        return next(name for name, other in self.members.items() if other == address)

    def _is_there(self, address):
        return self.clock.now < DIES_S or self.name(address) not in self.gone

    def poll_height(self):
        if self.grows is None and self.clock.now > DIES_S:
            raise RpcError("refused", "down")
        return int(self.clock.now if self.grows else min(self.clock.now, DIES_S))

    def check_running(self, address, **_timeout):
        if not self._responds(address):
            raise RaftProbeError("down")

    def _wait_for_disk(self, address):
        if self.clock.now > DIES_S and self.name(address) in self.flushing:
            raise RaftTimeoutError("no answer")

    def _responds(self, address):
        if self.clock.now < self.slow_until:
            self.clock.sleep(0.4)
        if self.clock.now > DIES_S and self.lost_packets:
            self.lost_packets -= 1
            return False
        if self.returns_s is not None and self.name(address) == "node-2":
            return not DIES_S < self.clock.now < DIES_S + self.returns_s
        return self._is_there(address)

    def _follows(self, address):
        if self.elections:
            return self.elected if self.clock.now >= self.elected_at else None
        return None if self.name(address) == self.returned else self.leader

    def has_leader(self, address, leader, leader_address):
        assert self.members[leader] == leader_address
        self.pre_votes.append(self.clock.now - DIES_S)
        return self._follows(address) in (leader, None)

    def has_no_leader(self, address, node_id):
        assert node_id in self.members
        self._wait_for_disk(address)
        self.pre_votes.append(self.clock.now - DIES_S)
        return self._follows(address) is None

    def start_election(self, address, *_term, **_more):
        self.elections.append((address, self.clock.now - DIES_S))
        self.elected_at = max(self.elected_at, self.clock.now + 0.1)

    def ask(self, address, **_timeout):
        self._wait_for_disk(address)
        if not self._is_there(address):
            raise RaftProbeError("down")
        if self.clock.now < DIES_S:
            return RaftMember(self.name(address), address, 1, 50)
        has_voted = self.votes_s is not None and self.clock.now > DIES_S + self.votes_s
        return RaftMember(self.name(address), address, 1 + has_voted, self.logs[self.name(address)])

    def logged_height(self):
        return int(self.clock.now if self.grows else min(self.clock.now, DIES_S)) + self.lacks


def attach(cluster, monkeypatch, name="node-2", *, is_lazy=False):
    """Return the FailoverMonitor of one member, connected to the simulated cluster."""
    monkeypatch.setattr(fast_failover, "query_member", cluster.ask)
    for function in ("check_running", "has_leader", "has_no_leader"):
        monkeypatch.setattr(fast_failover, function, getattr(cluster, function))
    for function in ("trigger_election", "retrigger_election"):
        monkeypatch.setattr(fast_failover, function, cluster.start_election)
    return FailoverMonitor(
        name,
        cluster.members,
        1.0,
        cluster,
        cluster.clock,
        disconnect=lambda *names, **_options: cluster.disconnect.update(names),
        logged_height=cluster.logged_height,
        is_lazy=is_lazy,
    )


def poll(monitor, clock, until_s):
    """Poll until ``until_s`` seconds after the last block."""
    while clock.now < DIES_S + until_s:
        monitor.poll()
        clock.sleep(POLL_INTERVAL_S)


@pytest.fixture
def run_monitor(fake_clock, monkeypatch):
    """Monitor a cluster from one member. Return when, after the leader's death, it started elections."""

    def call(
        name="node-2", gone=("node-1",), lost_votes_s=0.0, elected="node-2", disconnect=None, is_lazy=False, **changes
    ):
        fake_clock.now = 0.0
        cluster = Cluster(fake_clock, gone, **changes)
        cluster.elected_at, cluster.elected = DIES_S + lost_votes_s, elected
        poll(attach(cluster, monkeypatch, name, is_lazy=is_lazy), fake_clock, 4)
        assert all(address == cluster.members[name] for address, _at in cluster.elections)
        # Their connections would keep a new leader waiting, and an old one that shuts down.
        assert cluster.disconnect == set(gone if disconnect is None else disconnect)
        return [at for _address, at in cluster.elections]

    return call


def test_an_election_starts_soon_after_the_leader_dies(run_monitor):
    (at,) = run_monitor()
    assert 0.8 <= at <= 1.6, "once the next block is late, and the leader was probed twice"


def test_a_lagging_member_starts_no_election(run_monitor):
    """Over a slow link its node gets no blocks, and the leader's responses come late."""
    assert run_monitor(lacks=2, disconnect=()) == []


def test_a_node_may_lack_the_leaders_last_block(run_monitor):
    """It was on its way, and ev-node adds it."""
    (at,) = run_monitor(lacks=1)
    assert 0.8 <= at <= 1.6


def test_the_election_is_retried_until_there_is_a_leader(run_monitor):
    """The first requests for votes are lost where another member has been restarted."""
    first, *again = run_monitor(lost_votes_s=2.2)
    assert [round(at - first, 2) for at in again] == [0.1, 0.3, 0.7]


def test_a_slow_network_at_startup_does_not_lengthen_the_timeouts(run_monitor):
    first, second, *_more = run_monitor(lost_votes_s=2.2, slow_until=3.0)
    assert round(second - first, 2) == 0.1


@pytest.mark.parametrize("elected", ["node-2", "node-3", "node-5"])
def test_it_leaves_a_new_leader_alone(run_monitor, elected):
    """Another member may have won: another election would depose it."""
    assert len(run_monitor(elected=elected)) == 1


@pytest.mark.parametrize(
    ("logs", "delays_s"),
    [
        ({"node-5": 69}, {"node-2": 0, "node-3": 1, "node-4": 2}),
        ({"node-4": 73}, {"node-4": 0}),
        ({"node-3": 73, "node-5": 73}, {"node-3": 0, "node-5": 1}),
    ],
)
def test_the_members_with_the_longest_log_start_an_election_a_second_apart(run_monitor, logs, delays_s):
    """The first one's node may lag, or its watch service may be off."""
    (first_at,) = run_monitor()
    for name in ("node-2", "node-3", "node-4", "node-5"):
        elections = run_monitor(name, logs=logs, elected=name, disconnect=None if name in delays_s else ())
        expected = [first_at + delays_s[name]] if name in delays_s else []
        assert elections == pytest.approx(expected, abs=1.5 * POLL_INTERVAL_S)


def test_the_second_candidate_starts_no_election_if_the_first_one_has(run_monitor):
    assert run_monitor("node-3", votes_s=1.7) == []


def test_an_election_without_a_winner_is_restarted(run_monitor):
    """The others may still wait for the old leader, and Raft's own next try comes up to 4 s later."""
    at, *_again = run_monitor(leader=None)
    assert 0.8 <= at <= 1.6
    assert run_monitor("node-3", leader=None) == [], "node-2 is the next one"


def test_a_leader_that_has_restarted_is_replaced(run_monitor):
    at, *_again = run_monitor(gone=(), returned="node-1", disconnect=["node-1"])
    assert 0.8 <= at <= 1.6


def test_no_interference_with_the_first_election_of_a_new_cluster(run_monitor):
    """Its Raft logs start over, and the handover chooses the first leader."""
    begun = dict.fromkeys((f"node-{n}" for n in range(1, 6)), 2)
    assert run_monitor(leader=None, logs=begun) == []
    assert run_monitor(logs=begun, disconnect=()) == []


@pytest.mark.parametrize(
    "change",
    [
        {"gone": ()},
        {"gone": ("node-3",), "disconnect": ()},
        {"grows": True, "disconnect": ()},
        {"votes_s": 1.2},
        {"leader": "node-2"},
        {"gone": ("node-1", "node-3", "node-4"), "disconnect": ()},
        {"gone": (), "lost_packets": 1},
        {"grows": None},
    ],
    ids=[
        "a block is late",
        "another member is gone",
        "blocks arrive by way of others",
        "Raft has just held an election",
        "it leads itself",
        "there is no quorum",
        "a packet was lost",
        "its own node shuts down",
    ],
)
def test_it_waits_for_raft(run_monitor, change):
    assert run_monitor(**change) == []


def test_a_node_that_starts_keeps_its_connections(run_monitor):
    """It listens at its Raft port before its RPC responds, and needs the others to come back."""
    assert run_monitor(grows=None, returns_s=1.0, disconnect=()) == []


def test_a_member_that_never_responded_does_not_count_as_dead(run_monitor, monkeypatch):
    """Its port may be closed to this account, or further away than any block time."""
    monkeypatch.setattr(fast_failover.FailoverMonitor, "_measure_rtts", lambda _self, _now: None)
    assert run_monitor(disconnect=()) == []


@pytest.mark.parametrize("name", ["node-1", "node-2"], ids=["leader", "follower"])
def test_an_idle_lazy_chain_gets_no_pre_votes(fake_clock, monkeypatch, name):
    """Raft logs a warning for each pre-vote that it rejects."""
    cluster = Cluster(fake_clock, ())
    poll(attach(cluster, monkeypatch, name, is_lazy=True), fake_clock, 300)
    assert cluster.pre_votes == []


@pytest.mark.parametrize(
    ("is_lazy", "gone"), [(False, ()), (True, ("node-3",))], ids=["stalled chain", "lazy chain with a follower down"]
)
def test_pre_votes_stop_while_nothing_changes(fake_clock, monkeypatch, is_lazy, gone):
    cluster = Cluster(fake_clock, gone)
    poll(attach(cluster, monkeypatch, is_lazy=is_lazy), fake_clock, 300)
    assert 0 < max(cluster.pre_votes) < 7


def test_failover_is_as_fast_on_a_lazy_chain(run_monitor):
    assert run_monitor(is_lazy=True) == run_monitor() != []


@pytest.mark.parametrize("is_lazy", [False, True])
@pytest.mark.parametrize("gone", [(), ("node-3",)])
def test_a_leader_that_fails_long_after_the_last_block_is_replaced_at_once(fake_clock, monkeypatch, is_lazy, gone):
    cluster = Cluster(fake_clock, gone)
    monitor = attach(cluster, monkeypatch, is_lazy=is_lazy)
    poll(monitor, fake_clock, 40)
    cluster.gone.add("node-1")
    poll(monitor, fake_clock, 44)
    ((_address, at),) = cluster.elections
    assert 40 < at <= 40 + 3 * POLL_INTERVAL_S


def test_polling_continues_while_there_is_no_leader(fake_clock, monkeypatch):
    """Without a leader Raft grants pre-votes and logs no warning."""
    cluster = Cluster(fake_clock, ("node-1", "node-3", "node-4"), leader=None)
    poll(attach(cluster, monkeypatch, is_lazy=True), fake_clock, 60)
    assert max(cluster.pre_votes) > 55


@pytest.mark.parametrize("is_lazy", [False, True])
@pytest.mark.parametrize(
    ("name", "flushing"), [("node-2", {"node-1"}), ("node-1", {"node-2", "node-3"})], ids=["leader", "followers"]
)
def test_a_member_that_waits_for_its_disk_is_not_dead(fake_clock, monkeypatch, name, flushing, is_lazy):
    """With a block time for each flush, a block takes 12 s."""
    cluster = Cluster(fake_clock, ())
    cluster.flushing = flushing
    poll(attach(cluster, monkeypatch, name, is_lazy=is_lazy), fake_clock, 18)
    assert (cluster.elections, cluster.disconnect) == ([], set())


def test_a_leader_whose_disk_hangs_is_replaced(fake_clock, monkeypatch):
    cluster = Cluster(fake_clock, ())
    cluster.flushing = {"node-1"}
    poll(attach(cluster, monkeypatch), fake_clock, 25)
    assert len(cluster.elections) == 1


def test_slow_blocks_do_not_add_up_to_a_disk_that_hangs(fake_clock, monkeypatch):
    cluster = Cluster(fake_clock, ())
    cluster.flushing = {"node-1"}
    cluster.poll_height = cluster.logged_height = lambda: 1 + int(fake_clock.now / 6)
    poll(attach(cluster, monkeypatch), fake_clock, 300)
    assert cluster.elections == []


def test_a_slow_leader_that_dies_is_replaced_at_once(fake_clock, monkeypatch):
    cluster = Cluster(fake_clock, ())
    cluster.flushing = {"node-1"}
    monitor = attach(cluster, monkeypatch)
    poll(monitor, fake_clock, 10)
    cluster.gone.add("node-1")
    poll(monitor, fake_clock, 10 + 3 * POLL_INTERVAL_S)
    assert len(cluster.elections) == 1
