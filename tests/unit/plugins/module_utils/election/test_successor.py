# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which member is asked to take over leadership."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._election import successor
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._election.successor import Successors
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.http_client import HttpError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftProbeError

A, B, C = "a:5001", "b:5001", "c:5001"
EQUAL = {A: 100, B: 100}


class Network:
    """``down``: members whose Raft port is closed. ``statuses``: the response of each watch service that runs."""

    def __init__(self, clock):
        self.down, self.statuses, self.urls = set(), {}, []
        self.successors = Successors([A, B, C], 9100, clock)

    def check_running(self, address, **_timeout):
        if address in self.down:
            raise RaftProbeError("down")

    def request(self, url, **_limits):
        self.urls.append(url)
        status = self.statuses.get(f"{url[len('http://')]}:5001")
        if not status:
            raise HttpError("refused", url, "closed")
        return mock.Mock(status=status)

    def poll(self, *down):
        self.down = set(down)
        self.successors.poll()


@pytest.fixture
def network(fake_clock, monkeypatch):
    fake = Network(fake_clock)
    for name in ("check_running", "request"):
        monkeypatch.setattr(successor, name, getattr(fake, name))
    return fake


def test_the_longest_log_wins_among_healthy_members(network):
    assert [network.successors.choose({A: 100, B: 101}, 7) for _time in range(2)] == [B, B]
    assert network.successors.choose({}, 7) is None


def test_equal_members_take_turns_at_one_height(network):
    indexes = dict.fromkeys((A, B, C), 100)
    assert [network.successors.choose(indexes, 7) for _time in range(7)] == [A, B, C, A, B, C, A]
    assert network.successors.choose(indexes, 8) == A


@pytest.mark.parametrize(("after_s", "chosen"), [(0, B), (59, B), (60, A)])
def test_a_member_that_has_restarted_is_avoided_for_a_minute(network, fake_clock, after_s, chosen):
    network.poll(A)
    network.poll()
    fake_clock.now += after_s
    assert network.successors.choose({A: 101, B: 100}, 7) == chosen


def test_of_two_restarted_members_the_one_that_has_run_longer_wins(network, fake_clock):
    network.poll(B)
    fake_clock.sleep(5)
    network.poll(A)
    assert network.successors.choose(EQUAL, 7) == B


@pytest.mark.parametrize(("index", "chosen"), [(85, B), (84, A)])
def test_a_restarted_member_is_better_than_one_whose_log_is_far_behind(network, index, chosen):
    network.poll(A)
    assert network.successors.choose({A: 100, B: index}, 7) == chosen


@pytest.mark.parametrize(("status", "chosen"), [(503, B), (200, A), (404, A), (None, A)])
def test_only_a_reported_lag_counts_and_the_newest_report_wins(network, status, chosen):
    network.statuses = {A: 503}
    network.poll()
    network.statuses = {A: status}
    network.poll(B)
    assert network.successors.choose(EQUAL, 7) == chosen


def test_a_bad_member_is_chosen_if_there_is_no_other(network):
    network.statuses = {A: 503}
    network.poll()
    network.poll(A)
    assert network.successors.choose({A: 100}, 7) == A


def test_only_the_watch_services_of_responding_members_are_asked(network):
    Successors([A, B]).poll()
    assert network.urls == [], "there is no watch port"
    network.poll(A, C)
    assert network.urls == ["http://b:9100/in-sync"]
