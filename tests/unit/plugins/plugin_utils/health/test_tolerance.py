# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What ``status`` reports about hosts that have changed, and which members its fault tolerance counts."""

from __future__ import annotations

import itertools
import random
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import timings
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health import catalog
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health import tolerance as rules
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.links import BrokenLink
from tests.unit.plugins.action.test_decide import members
from tests.unit.plugins.plugin_utils.health.test_health import closing, cluster, findings, member


def broken(subject="node"):
    return {"next_start": {"problems": [{"subject": subject, "found": "a file is missing", "remedy": "Copy it"}]}}


def disabled(subject, *, is_masked=False):
    return {"next_start": {"disabled": [{"subject": subject, "unit": "x.service", "is_masked": is_masked}]}}


def clock(ahead_s=0.0, **more):
    times = {
        "began": 1000.1 + ahead_s,
        "ended": 1000.3 + ahead_s,
        "controller_before": 1000,
        "controller_after": 1000.4,
    }
    return {"clock": {**times, **more}}


def links(*targets, rtt_ms=1.0, drops=True):
    return {"links": [{"address": each, "rtt_ms": rtt_ms, "drops_large_packets": drops} for each in targets]}


def reading(name):
    return {"member_address": name, "next_start": {"genesis_sha256": "same"}, **clock()}


def status(changes, size=3):
    """``changes``: by the number of a member. Member 1 leads."""
    results = {
        name: member(name, size=size, profile={"lease_ms": 350}, **{**reading(name), **changes.get(int(name[-1]), {})})
        for name in members(size)["evnode_members"]
    }
    return closing(results, groups=members(size))


@pytest.mark.parametrize("number", [1, 2], ids=["leader", "follower"])
@pytest.mark.parametrize(
    ("change", "reason", "state", "tolerance"),
    [
        (broken(), "cannot-restart", "degraded", 0),
        (broken("binary"), "cannot-restart", "degraded", 0),
        (broken("jwt"), "cannot-restart", "degraded", 0),
        (broken("client"), "cannot-restart", "degraded", 0),
        (broken("service"), "cannot-restart", "degraded", 1),
        ({"next_start": {"genesis_sha256": "other"}}, "cannot-restart", "degraded", 0),
        ({**broken("disk"), "disk": {"path": "/", "free": 0, "total": 9}}, "disk-full", "degraded", 0),
        (disabled("node"), "not-enabled", "degraded", 0),
        (disabled("client"), "not-enabled", "degraded", 0),
        (disabled("service"), "not-enabled", "degraded", 1),
        ({"next_start": {"missing_tools": ["ip"], "install_command": "apt"}}, "tool-missing", "degraded", 1),
        ({"reasons": {"next_start": "busctl timed out"}}, "restart-unchecked", "healthy", 1),
        ({"flush_s": 0.1}, "slow-disk", "healthy", 1),
        ({"flush_s": 0.2}, "slow-disk", "degraded", 0),
        (clock(0.4), "clock-offset", "healthy", 1),
        (clock(-1), "clock-offset", "degraded", 1),
    ],
)
def test_a_change_on_one_host(number, change, reason, state, tolerance):
    result = status({number: change})
    assert findings(result) == [(reason, f"node-{number}")]
    assert (result["health"]["state"], result["health"]["fault_tolerance"]) == (state, tolerance)
    assert len(result["health"]["in_sync"]) == 3


@pytest.mark.parametrize(
    ("changes", "tolerance"),
    [
        ({}, 2),
        ({2: broken()}, 1),
        ({2: broken(), 3: disabled("node")}, 0),
        ({2: clock(-45)}, 1),
        ({2: clock(45)}, 2),
        ({1: clock(45)}, 0),
        ({2: links("node-3"), 3: links("node-2")}, 2),
        ({2: links("node-3", "node-4"), 3: links("node-2"), 4: links("node-2")}, 1),
    ],
)
def test_five_members_tolerate_only_what_holds_whichever_fail(changes, tolerance):
    assert status(changes, 5)["health"]["fault_tolerance"] == tolerance


@pytest.mark.parametrize("size", [3, 5, 7, 9])
def test_combining_only_members_with_broken_links_gives_the_result_of_all_combinations(size):
    names, needed, chance = members(size)["evnode_members"], size // 2 + 1, random.Random(size)
    outcomes = set()
    for percent in range(100):
        cut = [BrokenLink(*pair, "") for pair in itertools.permutations(names, 2) if chance.random() < percent / 100]
        counted = names[percent % 2 :]
        for remaining in range(needed, len(counted) + 1):
            expected = all(rules.can_elect(rest, cut, needed) for rest in itertools.combinations(counted, remaining))
            assert rules.can_always_elect(counted, remaining, cut, needed) == expected
            outcomes.add(expected)
    assert outcomes == {True, False}


@pytest.mark.parametrize("cut", [[], [BrokenLink("node-2", "node-3", ""), BrokenLink("node-3", "node-2", "")]])
def test_few_broken_links_need_no_search_for_a_group_without_a_leader(cut):
    with mock.patch.object(rules, "can_elect", side_effect=AssertionError):
        assert rules.can_always_elect(members(15)["evnode_members"], 8, cut, 8)


@pytest.mark.parametrize(("numbers", "tolerance"), [([2], 0), ([1, 2, 3], 1)])
def test_a_member_that_could_not_publish_counts_only_if_the_leader_cannot_either(numbers, tolerance):
    refused = {"da": {"access": {"result": "token rejected"}}}
    result = status(dict.fromkeys(numbers, refused))
    assert ("da-token-rejected", "node-2") in findings(result)
    assert result["health"]["fault_tolerance"] == tolerance


def test_a_member_whose_proxy_is_broken_does_not_count():
    proxy = {"ports": [9090], "leaders": ["node-1"], "unreached": {f"node-{number}": [] for number in (1, 2, 3)}}
    changes = {number: {"clients": {"proxy": proxy}} for number in (1, 2)}
    result = status({**changes, 3: {"clients": {"proxy": {**proxy, "error": "it is down"}}}})
    assert (findings(result), result["health"]["fault_tolerance"]) == ([("client-proxy", "node-3")], 0)


def test_no_restart_is_advised_that_would_fail():
    replaced = {"profile": {"restart": "its binary was replaced"}}
    for change, reason in (({}, "restart-pending"), (broken("binary"), "cannot-restart")):
        result = closing({**cluster(), "node-2": member("node-2", **replaced, **change)})
        assert findings(result) == [(reason, "node-2")]


def test_a_masked_unit_is_unmasked_first():
    (reason,) = status({2: disabled("service", is_masked=True)})["health"]["reasons"]
    assert reason["remedy"].endswith("systemctl unmask x.service && systemctl enable x.service")


def test_a_slow_connection_proves_nothing_about_a_clock():
    assert findings(status({2: clock(20, controller_after=1030)})) == []


def test_an_unsynchronized_clock_is_noted_only_beside_a_synchronized_one():
    nowhere = dict.fromkeys([1, 2, 3], clock(synchronized=False))
    assert findings(status(nowhere)) == []
    assert findings(status({1: clock(synchronized=True), 2: nowhere[2]})) == [("clock-unsynchronized", "node-2")]


def test_dropped_packets_replace_the_advice_to_check_an_open_port():
    lagging = {"raft_index": 400, "reference_index": 526}
    assert "Raft port" in status({3: lagging})["health"]["reasons"][0]["remedy"]
    result = status({1: links("node-3"), 2: links("node-3"), 3: {**lagging, **links("node-1", "node-2")}})
    assert findings(result) == [("raft-log-behind", "node-3"), ("path-mtu", "node-3")]
    assert {reason["remedy"] for reason in result["health"]["reasons"]} == {catalog.PATH_MTU.remedy}


def test_a_slow_disk_replaces_that_advice_too():
    result = status({3: {"raft_index": 400, "reference_index": 526, "flush_s": 1.5}})
    assert {reason["remedy"] for reason in result["health"]["reasons"]} == {catalog.SLOW_DISK.remedy}


@pytest.mark.parametrize(("rtt_ms", "count", "tolerance"), [(100, 0, 1), (120, 1, 1), (400, 1, 0)])
def test_an_rtt_that_has_outgrown_the_lease(rtt_ms, count, tolerance):
    result = status({2: links("node-3", rtt_ms=rtt_ms, drops=False), 3: links("node-2", rtt_ms=rtt_ms, drops=False)})
    assert (findings(result), result["health"]["fault_tolerance"]) == ([("raft-timings", None)] * count, tolerance)


@pytest.mark.parametrize("earlier_ms", [60, 80, 100, 200])
@pytest.mark.parametrize("rtt_ms", [1, 76, 109, 110, 124, 126, 251, 900])
def test_the_timeouts_that_a_restart_chooses_end_that_finding(earlier_ms, rtt_ms):
    lease = timings.timings(timings.stable_rtt_ms(rtt_ms, earlier_ms))[timings.LEASE]
    assert not timings.is_lease_too_short(timings.duration_ms(lease), rtt_ms)
