# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a follower takes the place of a leader that is gone, and when it waits for Raft."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import fast_failover
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.fast_failover import LOOK_S, Succession

DIES_S = 10.4


class Cluster:
    """Five members, seen from one of them. A block a second until ``DIES_S``; then ``gone`` members are silent.

    ``leader``: whom this member follows from then on; None where it hears nobody. ``returned``: this one leads no more.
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
        self.stood, self.elected_at, self.let_go, self.elected = [], 0.0, set(), "node-2"
        self.pre_votes = []

    def name(self, address):
        return next(name for name, other in self.members.items() if other == address)

    def _is_there(self, address):
        return self.clock.now < DIES_S or self.name(address) not in self.gone

    def state(self):
        if self.grows is None and self.clock.now > DIES_S:
            raise RpcError("refused", "down")
        return {"height": int(self.clock.now if self.grows else min(self.clock.now, DIES_S))}

    def answers(self, address, _patience_s):
        if self.clock.now < self.slow_until:
            self.clock.sleep(0.4)
        if self.clock.now > DIES_S and self.lost_packets:
            self.lost_packets -= 1
            return False
        if self.returns_s is not None and self.name(address) == "node-2":
            return not DIES_S < self.clock.now < DIES_S + self.returns_s
        return self._is_there(address)

    def _follows(self, address):
        if self.stood:
            return self.elected if self.clock.now >= self.elected_at else None
        return None if self.name(address) == self.returned else self.leader

    def has_leader(self, address, leader, leader_address):
        assert self.members[leader] == leader_address
        self.pre_votes.append(self.clock.now - DIES_S)
        return self._follows(address) in (leader, None)

    def has_no_leader(self, address, node_id):
        assert node_id in self.members
        self.pre_votes.append(self.clock.now - DIES_S)
        return self._follows(address) is None

    def stand(self, address, *_term, **_more):
        self.stood.append((address, self.clock.now - DIES_S))
        self.elected_at = max(self.elected_at, self.clock.now + 0.1)

    def ask(self, address, **_timeout):
        if not self._is_there(address):
            raise RaftProbeError("down")
        if self.clock.now < DIES_S:
            return RaftMember(self.name(address), address, 1, 50)
        has_voted = self.votes_s is not None and self.clock.now > DIES_S + self.votes_s
        return RaftMember(self.name(address), address, 1 + has_voted, self.logs[self.name(address)])

    def logged_height(self):
        return int(self.clock.now if self.grows else min(self.clock.now, DIES_S)) + self.lacks


def attach(cluster, monkeypatch, name="node-2", *, is_lazy=False):
    """Return the Succession of one member, connected to the simulated cluster."""
    for function in ("has_leader", "has_no_leader", "ask"):
        monkeypatch.setattr(fast_failover, function, getattr(cluster, function))
    monkeypatch.setattr(fast_failover, "_answers", cluster.answers)
    for function in ("stand_for_election", "stand_again"):
        monkeypatch.setattr(fast_failover, function, cluster.stand)
    return Succession(
        name,
        cluster.members,
        1.0,
        cluster,
        cluster.clock,
        let_go=lambda *names, **_ends: cluster.let_go.update(names),
        logged_height=cluster.logged_height,
        is_lazy=is_lazy,
    )


def poll(watched, clock, until_s):
    """Poll until ``until_s`` seconds after the last block."""
    while clock.now < DIES_S + until_s:
        watched.look()
        clock.sleep(LOOK_S)


@pytest.fixture
def watch(fake_clock, monkeypatch):
    """Watch a cluster from one of its members; return the seconds after the leader's end at which that one stood."""

    def call(
        name="node-2", gone=("node-1",), lost_votes_s=0.0, elected="node-2", let_go=None, is_lazy=False, **changes
    ):
        fake_clock.now = 0.0
        cluster = Cluster(fake_clock, gone, **changes)
        cluster.elected_at, cluster.elected = DIES_S + lost_votes_s, elected
        poll(attach(cluster, monkeypatch, name, is_lazy=is_lazy), fake_clock, 4)
        assert all(address == cluster.members[name] for address, _at in cluster.stood)
        # Their connections would keep a new leader waiting, and an old one that ends.
        assert cluster.let_go == set(gone if let_go is None else let_go)
        return [at for _address, at in cluster.stood]

    return call


def test_a_member_stands_soon_after_the_leader_is_gone(watch):
    (at,) = watch()
    assert 0.8 <= at <= 1.6, "once the next block is late, and the leader was asked twice"


def test_a_member_whose_node_lags_does_not_stand(watch):
    """Over a slow link its node gets no blocks, and the leader's answers come late."""
    assert watch(lacks=2, let_go=()) == []


def test_a_node_may_lack_the_leaders_last_block(watch):
    """It was on its way, and ev-node adds it."""
    (at,) = watch(lacks=1)
    assert 0.8 <= at <= 1.6


def test_it_stands_again_while_nobody_is_elected(watch):
    """The first requests for votes are lost where another member has been restarted."""
    first, *again = watch(lost_votes_s=2.2)
    assert [round(at - first, 2) for at in again] == [0.1, 0.3, 0.7]


def test_a_slow_network_at_its_start_does_not_make_it_patient(watch):
    first, second, *_more = watch(lost_votes_s=2.2, slow_until=3.0)
    assert round(second - first, 2) == 0.1


@pytest.mark.parametrize("elected", ["node-2", "node-3", "node-5"])
def test_it_leaves_a_new_leader_alone(watch, elected):
    """Another member may have won: to stand again would end its leadership."""
    assert len(watch(elected=elected)) == 1


@pytest.mark.parametrize(
    ("logs", "successor"), [({}, "node-2"), ({"node-4": 73}, "node-4"), ({"node-3": 73, "node-5": 73}, "node-3")]
)
def test_only_the_first_one_with_the_longest_log_stands(watch, logs, successor):
    others = ("node-2", "node-3", "node-4", "node-5")
    assert [name for name in others if watch(name, logs=logs, let_go=None if name == successor else ())] == [successor]


def test_it_stands_where_an_election_is_under_way_that_nobody_wins(watch):
    """The others may still wait for the old leader, and Raft's own next try comes up to 4 s later."""
    at, *_again = watch(leader=None)
    assert 0.8 <= at <= 1.6
    assert watch("node-3", leader=None) == [], "node-2 is the next one"


def test_it_takes_the_place_of_a_leader_that_was_started_again(watch):
    at, *_again = watch(gone=(), returned="node-1", let_go=["node-1"])
    assert 0.8 <= at <= 1.6


def test_nobody_interferes_with_the_first_election_of_a_new_cluster(watch):
    """Its Raft logs begin anew, and the handover says who leads first."""
    begun = dict.fromkeys((f"node-{n}" for n in range(1, 6)), 2)
    assert watch(leader=None, logs=begun) == []
    assert watch(logs=begun, let_go=()) == []


@pytest.mark.parametrize(
    "change",
    [
        {"gone": ()},
        {"gone": ("node-3",), "let_go": ()},
        {"grows": True, "let_go": ()},
        {"votes_s": 1.2},
        {"leader": "node-2"},
        {"gone": ("node-1", "node-3", "node-4"), "let_go": ()},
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
        "its own node ends",
    ],
)
def test_it_waits_for_raft(watch, change):
    assert watch(**change) == []


def test_a_node_that_starts_keeps_its_connections(watch):
    """It listens at its Raft port before its RPC answers, and needs the others to come back."""
    assert watch(grows=None, returns_s=1.0, let_go=()) == []


def test_a_member_that_never_answered_is_not_judged(watch, monkeypatch):
    """Its port may be closed to this account, or further away than any block time."""
    monkeypatch.setattr(fast_failover.Succession, "_measure", lambda _self, _now: None)
    assert watch(let_go=()) == []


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


def test_failover_is_as_fast_on_a_lazy_chain(watch):
    assert watch(is_lazy=True) == watch() != []


@pytest.mark.parametrize("is_lazy", [False, True])
@pytest.mark.parametrize("gone", [(), ("node-3",)])
def test_a_leader_that_fails_long_after_the_last_block_is_replaced_at_once(fake_clock, monkeypatch, is_lazy, gone):
    cluster = Cluster(fake_clock, gone)
    watched = attach(cluster, monkeypatch, is_lazy=is_lazy)
    poll(watched, fake_clock, 40)
    cluster.gone.add("node-1")
    poll(watched, fake_clock, 44)
    ((_address, at),) = cluster.stood
    assert 40 < at <= 40 + 3 * LOOK_S


def test_polling_continues_while_there_is_no_leader(fake_clock, monkeypatch):
    """Without a leader Raft grants pre-votes and logs no warning."""
    cluster = Cluster(fake_clock, ("node-1", "node-3", "node-4"), leader=None)
    poll(attach(cluster, monkeypatch, is_lazy=True), fake_clock, 60)
    assert max(cluster.pre_votes) > 55
