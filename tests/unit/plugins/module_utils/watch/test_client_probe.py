# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""For how long clients count as unanswered, and what the watch service makes of it."""

from __future__ import annotations

import concurrent.futures
import math
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.members import parse_cluster
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import (
    client_probe,
    http_server,
    metrics,
    reach_probe,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig

CONFIG = WatchConfig("", 9310, "127.0.0.1:1", "127.0.0.1:1", others={"node-2": "127.0.0.2:5001"}, p2p_port=7676)


class Application:
    """It is also the probe's thread pool."""

    def __init__(self, clock):
        self.clock, self.delay_s, self.is_drained, self.pending, self.max_pending = clock, 0, False, {}, 0
        self.probe = client_probe.ClientProbe("chain", clock, self)

    def submit(self, _function, _proxy, _port, _priority, timeout):
        future = concurrent.futures.Future()
        self.pending[future] = self.clock.now + min(self.delay_s, timeout), self.delay_s < timeout
        self.max_pending = max(self.max_pending, len(self.pending))
        return future

    def run(self, seconds, **changes):
        vars(self).update(changes)
        seen = []
        for _poll in range(seconds):
            self.clock.sleep(1)
            for future in [each for each, (at, _result) in self.pending.items() if at <= self.clock.now]:
                future.set_result(self.pending.pop(future)[1])
            self.probe.poll()
            seen.append(self.probe.read_unanswered_s()[9090])
        return seen

    def read_signals(self):
        own = parse_cluster({"a": metrics.render_metrics(CONFIG, clients=self.probe)}).members["a"]
        return own["proxy_serving"], http_server.HttpServer(CONFIG, clients=self.probe)._list_outage_routes()


@pytest.fixture
def application(fake_clock, monkeypatch):
    fake = Application(fake_clock)
    monkeypatch.setattr(client_probe, "read_current_proxy", lambda _unit: SimpleNamespace(uid=1, ports=[9090]))
    monkeypatch.setattr(fake.probe, "_is_hold_planned", lambda _proxy: fake.is_drained)
    monkeypatch.setattr(metrics, "is_serving", lambda _unit: True)
    return fake


def test_a_slow_application_is_no_outage_and_gets_one_request_at_a_time(application):
    assert (max(application.run(300, delay_s=5)), application.max_pending) == (4, 1)
    assert max(application.run(300, delay_s=45)) == 44


def test_a_hang_shows_in_the_gauge_and_after_a_minute_in_the_health_path(application, caplog):
    for seconds, expected in [(15, (1, [])), (45, (0, [])), (1, (0, ["/unanswered/9090"]))]:
        application.run(seconds, delay_s=math.inf)
        assert application.read_signals() == expected
    application.run(11, delay_s=0)
    assert application.read_signals() == (1, []), "although earlier requests still hang"
    assert caplog.text.count("ALERT") == 1


def test_a_planned_hold_does_not_count(application):
    assert application.run(11, delay_s=math.inf)[-1] == 10
    assert application.run(100, is_drained=True)[-1] == 10


def test_an_outdated_result_never_fails_the_health_path(application):
    application.run(70, delay_s=math.inf)
    application.clock.sleep(11)
    assert application.read_signals() == (1, [])


def test_a_port_counts_as_closed_after_two_failures_and_self_repair_reads_that(monkeypatch):
    reach = {"failed": [{"address": "127.0.0.2", "port": 7676, "purpose": "p2p"}]}
    monkeypatch.setattr(reach_probe, "read_reach", lambda *_arguments, asks_leader: reach)
    probe = reach_probe.ReachProbe(CONFIG)
    for mode, expected in [("raft", []), ("raft", [("node-1", "node-2", 7676, "p2p")]), ("single", [])]:
        monkeypatch.setattr(reach_probe, "read_mode", lambda _config, mode=mode: mode)
        probe.poll()
        assert parse_cluster({"node-1": metrics.render_metrics(CONFIG, reach=probe)}).closed == expected
