# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A leader at its pending limit, with the DA monitors' real probes and simulated DA nodes."""

from __future__ import annotations

import math
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.pending_limit import is_reached, limit_of
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import pause_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import paused_leader, stalled_leader
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig
from tests.unit.plugins.module_utils.watch.test_stalled_leader import FakeMember

NAMES, HEIGHT, LIMIT, DA_BLOCK_S = ("a", "b", "c"), 100, 50, 6


def outage(begin=0.0, end=math.inf):
    return lambda now: None if begin <= now < end else int(now / DA_BLOCK_S)


def stuck(end=math.inf):
    return lambda now: 0 if now < end else int(now / DA_BLOCK_S)


WORKING = outage(math.inf)


class Cluster:
    """a leads. ``heads``: for each member, the height of its DA node at a time, or None if that is down."""

    def __init__(self, clock, monkeypatch, tmp_path):
        self.clock, self.asked, self.heads = clock, [], {}
        self.node = FakeMember(clock, HEIGHT)
        self.node.metadata = lambda _key: HEIGHT - self.pending(clock.now)
        self.pending = lambda _now: LIMIT
        for name in NAMES:
            (tmp_path / name).mkdir()
        monkeypatch.setattr(pause_probe, "runtime_directory", lambda unit: str(tmp_path / unit))
        monkeypatch.setattr(pause_probe, "time", clock)
        monkeypatch.setattr(pause_probe, "write_atomic", lambda path, data, mode: Path(path).write_bytes(data))
        monkeypatch.setattr(pause_probe, "read_head", lambda name: self.heads[name](clock.now))
        monkeypatch.setattr(da_client, "probe", self._probe)
        monkeypatch.setattr(paused_leader, "request", self._request)
        monkeypatch.setattr(stalled_leader, "query_member", lambda address: RaftMember("", address, 1, 300))
        monkeypatch.setattr(stalled_leader, "trigger_election", lambda address: self.asked.append(address[0]))

    def _probe(self, name):
        return {"result": da_client.UNREACHABLE if self.heads[name](self.clock.now) is None else da_client.OK}

    def _request(self, url, **_limits):
        status, text = paused_leader.render_da_route(url.removeprefix("http://")[0])
        return SimpleNamespace(status=status, body=text.encode())

    def run(self, seconds, *heads, port=9310, resume_s=1.0, submit_timeout_s=60.0):
        """Return the time and the target of the first election. The leader's probe always runs first."""
        self.heads, others = (
            {name: heads[NAMES.index(name)] for name in NAMES},
            {name: f"{name}:1" for name in NAMES[1:]},
        )
        limit = {"blocks": LIMIT, "submit_timeout_s": submit_timeout_s, "resume_s": resume_s}
        config = WatchConfig("", port, "", "", switch="a/current", others=others, pending_limit=limit)
        self.pause = paused_leader.PausedLeader(config, self.node, self.clock)
        cluster = stalled_leader.Cluster("node-1", list(others.values()), 1.0)
        monitor = stalled_leader.StalledLeaderMonitor(
            cluster, self.node, self.node, self.clock, check_pause=self.pause.check
        )
        probes = [pause_probe.PauseProbe(name, self.node, LIMIT, lambda name=name: name) for name in NAMES]
        for step in range(2 * seconds):
            if step % 4 < len(probes):
                probes[step % 4].poll()
            monitor.poll()
            if self.asked:
                return self.clock.now, self.asked[0]
            self.clock.sleep(0.5)
        return None


@pytest.fixture
def cluster(fake_clock, monkeypatch, tmp_path):
    return Cluster(fake_clock, monkeypatch, tmp_path)


@pytest.mark.parametrize("head", [outage(), stuck()], ids=["the DA node is down", "the DA layer has halted"])
def test_the_leader_stays_and_takes_clients_while_no_member_can_publish(cluster, head):
    assert cluster.run(600, head, head, head) is None
    assert cluster.pause.is_settled()


@pytest.mark.parametrize("back_at", [180 + quarter / 2 for quarter in range(12)])
@pytest.mark.parametrize("kind", [lambda end: outage(0, end), stuck], ids=["down", "halted"])
def test_the_end_of_the_outage_causes_no_election(cluster, kind, back_at):
    """The other members can see it first, and the node needs a while for its backlog and its next block."""
    cluster.pending = lambda now: LIMIT if now < back_at + 30 else 0
    assert cluster.run(int(back_at + 35), *[kind(back_at)] * 3) is None


@pytest.mark.parametrize("begin", [6.5 + half / 2 for half in range(6)])
def test_an_outage_that_begins_during_a_pause_causes_no_election(cluster, begin):
    assert cluster.run(300, *[outage(begin)] * 3) is None


@pytest.mark.parametrize(("own", "within_s"), [(outage(), 11), (stuck(), 26), (WORKING, 70)])
def test_it_hands_over_to_the_member_whose_da_node_works(cluster, own, within_s):
    at, successor = cluster.run(600, own, outage(), WORKING)
    assert successor == "c" and within_s - 6 < at <= within_s
    assert not cluster.pause.is_settled()


def test_batching_by_size_can_take_any_time(cluster):
    assert cluster.run(600, WORKING, WORKING, WORKING, submit_timeout_s=None) is None


def test_without_a_watch_port_no_other_da_node_is_known_to_work(cluster):
    assert cluster.run(600, outage(), WORKING, WORKING, port=0) is None


def test_a_leader_that_hangs_below_its_limit_is_replaced(cluster):
    cluster.pending = lambda _now: LIMIT - 1
    assert cluster.run(600, *[outage()] * 3)[0] <= 9


def test_a_paused_leader_whose_execution_client_hangs_is_replaced(cluster):
    assert cluster.run(60, *[outage()] * 3) is None
    cluster.node.client = None
    assert cluster.run(60, *[outage()] * 3)[0] <= 65


@pytest.mark.parametrize("resume_s", [1, 60])
def test_a_leader_that_does_not_continue_after_the_pause_is_replaced(cluster, resume_s):
    cluster.pending = lambda now: LIMIT if now < 100 else 0
    at, _successor = cluster.run(600, *[outage(0, 100)] * 3, resume_s=resume_s)
    assert 100 + resume_s < at <= 110 + resume_s


@pytest.mark.parametrize("content", ["", "[]", "{}", '[1, "works", "x"]', '[1e999, "works", 0]', '[1, "works", -31]'])
def test_a_damaged_or_old_result_is_unknown(cluster, tmp_path, content):
    (tmp_path / "b" / "pause.json").write_text(content)
    assert paused_leader.render_da_route("b")[0] == 503


@pytest.mark.parametrize(
    ("pending", "limit", "expected"),
    [(9, 0, False), (0, 0, False), (49, 50, False), (50, 50, True), (900, 64, True), (65, 65, True), (66, 65, False)],
)
def test_a_node_beyond_a_high_limit_has_not_paused(pending, limit, expected):
    assert is_reached(pending, limit) is expected


def test_a_member_follows_its_own_limit():
    of_sequencer = {"effective": {"node.max_pending_headers_and_data": {"value": "50"}}}
    assert [limit_of(each) for each in ({}, of_sequencer, {**of_sequencer, "pending_limit": 0})] == [0, 50, 0]
