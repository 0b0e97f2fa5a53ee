# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a member counts as cut off from the cluster, and which signals show that."""

from __future__ import annotations

from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.http_client import HttpError, Reply
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import (
    RaftMember,
    RaftPortClosedError,
    RaftTimeoutError,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import service_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.members import parse_cluster
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import http_server, link_probe, metrics
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig

MEMBERS = {"a": "127.0.0.1", "b": "127.0.0.2", "c": "127.0.0.3"}
OTHERS = {"b": "127.0.0.2:1", "c": "127.0.0.3:1"}
CONFIG = WatchConfig("", 9310, "127.0.0.1:1", "127.0.0.1:1", cluster={"block_time_s": 1.0}, others=OTHERS)
JUMBO_BYTES = 9000
GREEN = {"health": True, "serving": True, "in_sync": True}
RED = dict.fromkeys(GREEN, False)


class Cluster:
    """Seen from the member ``a``. The Raft logs of the members in ``growing`` get an entry at each poll."""

    def __init__(self, clock):
        self.clock, self.probe = clock, link_probe.LinkProbe(CONFIG, clock)
        self.indexes, self.growing = dict.fromkeys(MEMBERS, 50), "abc"
        self.mode, self.leaders = "raft", ["b"]
        self.is_running, self.disk_hangs, self.large_error, self.index_status = True, False, None, 200

    def check_running(self, _address, **_timeout):
        if not self.is_running:
            raise RaftPortClosedError("down")

    def query_member(self, address, **_timeout):
        if self.disk_hangs:
            raise RaftTimeoutError("no answer")
        return RaftMember("a", address, 2, self.indexes["a"])

    def request(self, url, headers=None, **_limits):
        parts = urlsplit(url)
        if parts.path == link_probe.INDEX_ROUTE:
            (name,) = (name for name, address in MEMBERS.items() if address == parts.hostname)
            return Reply(self.index_status, b"%d\n" % self.indexes[name])
        if self.large_error and sum(map(len, headers.values())) > JUMBO_BYTES:
            raise HttpError(self.large_error, url, "failed")
        return Reply(200, b"")

    def run(self, seconds, **changes):
        """Return the signals after that time."""
        vars(self).update(changes)
        for _poll in range(int(seconds / link_probe.POLL_INTERVAL_S)):
            self.clock.sleep(link_probe.POLL_INTERVAL_S)
            for name in self.growing:
                self.indexes[name] += 1
            self.probe.poll_log()
            self.probe.poll_path()
        return self.read_signals()

    def read_signals(self):
        clients = SimpleNamespace(read_unanswered_s=lambda: {9090: 0})
        server = http_server.HttpServer(CONFIG, clients=clients, link=self.probe)
        return {
            "health": not server._list_outage_routes(),
            "serving": bool(parse_cluster({"a": server._render("/metrics")[1]}).members["a"]["proxy_serving"]),
            "in_sync": server._render("/in-sync")[0] == 200,
        }


@pytest.fixture
def cluster(fake_clock, monkeypatch):
    fake = Cluster(fake_clock)
    for name in ("check_running", "query_member", "request"):
        monkeypatch.setattr(link_probe, name, getattr(fake, name))
    proxy = SimpleNamespace(uid=1, members=MEMBERS, address=MEMBERS["a"])
    monkeypatch.setattr(link_probe, "read_current_proxy", lambda _unit: proxy)
    monkeypatch.setattr(link_probe, "read_leader_checks", lambda *_arguments: fake)
    monkeypatch.setattr(link_probe, "read_mode", lambda _config: fake.mode)
    monkeypatch.setattr(metrics, "is_serving", lambda _unit: True)
    node = SimpleNamespace(state=lambda: {"height": 7})
    monkeypatch.setattr(http_server, "NodeClient", lambda *_address, **_timeout: node)
    assert fake.run(60) == GREEN
    return fake


@pytest.mark.parametrize("disk_hangs", [False, True])
def test_a_member_that_receives_no_raft_log_fails_until_it_does(cluster, caplog, disk_hangs):
    assert cluster.run(12, growing="bc", disk_hangs=disk_hangs) == GREEN, "Raft retries a member after up to 10 s"
    assert cluster.run(8) == RED
    assert cluster.run(60, growing="") == RED, "although the chain is idle now"
    assert cluster.run(2, growing="abc", disk_hangs=False) == GREEN
    assert caplog.text.count("ALERT") == 1


@pytest.mark.parametrize(
    "change",
    [
        pytest.param({"growing": ""}, id="no member gets an entry"),
        pytest.param({"growing": "b"}, id="the leader reaches no follower"),
        pytest.param({"growing": "abbcc"}, id="it is slow"),
        pytest.param({"growing": "bc", "is_running": False}, id="its node is stopped"),
        pytest.param({"growing": "bc", "mode": "single"}, id="it has left the cluster"),
        pytest.param({"growing": "bc", "index_status": 404}, id="the others run an earlier release"),
        pytest.param({"large_error": "timeout", "leaders": ["a"]}, id="it leads"),
        pytest.param({"large_error": "timeout", "leaders": []}, id="no member leads"),
        pytest.param({"large_error": "refused"}, id="the leader's watch service restarts"),
    ],
)
def test_any_other_member_is_not_cut_off(cluster, change):
    assert cluster.run(120, **change) == GREEN


def test_lost_large_packets_fail_the_health_path(cluster):
    assert cluster.run(12, large_error="timeout") == GREEN
    assert cluster.run(8) == {**RED, "in_sync": True}
    assert cluster.run(2, large_error=None) == GREEN


def test_an_outdated_result_fails_nothing(cluster):
    assert cluster.run(30, growing="bc", large_error="timeout") == RED
    cluster.clock.sleep(30)
    assert cluster.read_signals() == GREEN


def test_a_member_reports_its_index_only_while_its_node_runs(cluster):
    assert cluster.probe.render_index() == (200, f"{cluster.indexes['a']}\n")
    cluster.run(2, is_running=False)
    assert cluster.probe.render_index()[0] == 503


def test_the_service_probe_fills_a_jumbo_frame_before_a_server_can_respond():
    assert service_probe._REQUEST.index(b"\r\n\r\n") > JUMBO_BYTES
