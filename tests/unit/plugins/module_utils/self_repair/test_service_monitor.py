# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A leader whose clients get no answer hands over, if that can help."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import service_monitor
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.backoff import Backoff
from tests.unit.plugins.module_utils.self_repair.fake_cluster import CONFIG, NAMES, FakeCluster


class Leader(FakeCluster):
    def run(self, unanswered=NAMES, since=0):
        """Return the time and the successor of the first request."""
        monitor, self.requests = service_monitor.ServiceMonitor(CONFIG, self, self.clock), []
        while self.clock.now < 1000 and not self.requests:
            for name in unanswered:
                self.changes[name]["clients_unanswered_seconds"] = max(self.clock.now - since, 0)
            monitor.poll()
            self.clock.sleep(service_monitor.POLL_INTERVAL_S)
        return self.requests


@pytest.fixture
def leader(fake_clock, monkeypatch):
    fake = Leader(fake_clock)
    fake.leader = "node-2"
    for name, replacement in {
        "is_member": bool,
        "read_proxy": bool,
        "read_cluster": fake.read,
        "read_backoff": lambda _unit: Backoff(),
        "send_request": lambda *arguments: fake.requests.append((fake_clock.now, arguments[-1])),
    }.items():
        monkeypatch.setattr(service_monitor, name, replacement)
    return fake


@pytest.mark.parametrize(
    ("unanswered", "expected"),
    [(["node-2"], [(60, "node-1")]), (["node-1", "node-3"], [(60, "node-1")]), (["node-1"], [])],
)
def test_it_takes_the_leaders_clients_or_those_of_all_followers(leader, unanswered, expected):
    assert leader.run(unanswered) == expected


@pytest.mark.parametrize("purpose", ["raft", "p2p", "watch", "client"])
def test_the_others_must_reach_every_port_of_the_successor(leader, purpose):
    leader.closed = [("node-2", "node-1", 7, purpose)]
    assert leader.run() == [(60, "node-3")]


def test_the_successor_must_answer_and_the_leaders_execution_client_need_not(leader):
    leader.changes.update({"node-1": {"can_serve_clients": 0}, "node-2": {"client_up": 0}})
    assert leader.run() == [(60, "node-3")]


def test_no_transfer_if_the_port_is_closed_everywhere(leader, caplog):
    leader.closed = [(one, other, 9090, "client") for one in NAMES for other in NAMES if one != other]
    assert leader.run() == []
    assert caplog.text.count("remains the leader: node-2 cannot reach TCP port 9090 of node-1") == 1


@pytest.mark.parametrize("changes", [{"height": None}, {"maintenance": 1}, {"clients_unanswered_seconds": None}])
def test_no_transfer_beside_a_member_that_is_down_or_takes_turns(leader, changes):
    leader.changes["node-3"] = changes
    assert leader.run(["node-2"]) == []


def test_a_leader_logs_that_it_stays_because_a_host_is_down(leader, caplog):
    leader.changes["node-3"] = dict.fromkeys(leader.metrics("node-3"))
    assert leader.run(["node-2"]) == []
    assert caplog.text.count("remains the leader: the watch service of node-3 does not respond") == 1


@pytest.mark.parametrize(
    ("transfer_term", "since", "expected"),
    [(4, -80, []), (4, 30, []), (4, 200, [(260, "node-1")]), (3, -80, [(20, "node-1")])],
    ids=["the fault continues", "it returns at once", "a later fault", "a later election"],
)
def test_a_leader_stays_if_it_has_just_taken_over_for_the_same_fault(leader, transfer_term, since, expected):
    leader.changes["node-3"] = {"client_transfer_term": transfer_term}
    assert leader.run(since=since) == expected


def test_a_new_leader_does_not_alert_for_the_outage_that_it_has_just_ended(leader, caplog):
    leader.changes.update({"node-1": {"height": None}, "node-2": {"clients_unanswered_seconds": 80}})
    service_monitor.ServiceMonitor(CONFIG, leader, leader.clock).poll()
    assert caplog.text == ""
