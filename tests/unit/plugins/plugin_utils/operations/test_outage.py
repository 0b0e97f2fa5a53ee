# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which stopped members start while a host is off. ``lab/model/outage.py`` searches for starts that fork the chain."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.outage import (
    Report,
    StartDecision,
    choose_members_to_start,
)

MEMBERS = ["node-1", "node-2", "node-3"]
RECORDED = {"node-1": 40, "node-2": 37, "node-3": 40}


def stopped(**changes: t.Any) -> Report:
    """Return a report of node-2, whose log ends where its host has recorded it."""
    whole = Report("node-2", "raft", runs=False, cluster=2, log=37, recorded=RECORDED)
    return whole._replace(**changes)


def running(**changes: t.Any) -> Report:
    return stopped(name="node-3", runs=True, log=40)._replace(**changes)


def test_a_stopped_member_starts_beside_one_that_runs() -> None:
    assert choose_members_to_start([stopped(), running()], MEMBERS) == StartDecision(("node-2",))


def test_nothing_starts_if_everything_runs() -> None:
    assert choose_members_to_start([stopped(runs=True), running()], MEMBERS) == StartDecision(())


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"mode": "follower"}, "node-2 is in mode follower"),
        ({"mode": "absent"}, "node-2 is in mode absent"),
        ({"cluster": 1}, "node-2 belongs to cluster 1, but the current cluster is 2"),
        ({"log": 0, "recorded": {}}, "node-2 has an empty Raft log"),
        ({"log": 36}, "node-2 has an outdated Raft log: it ends at entry 36, but node-2 saw it reach 37"),
        (
            {"log": 36, "recorded": {}},
            "node-2 has an outdated Raft log: it ends at entry 36, but node-3 saw it reach 37",
        ),
        ({"refusal": {"found": "an older copy of its Raft file"}}, "node-2 has an older copy of its Raft file"),
        ({"obstacles": ["a fence", "a half copy"]}, "node-2 has a fence and a half copy"),
    ],
)
def test_quorum_that_needs_a_stale_member_waits_for_the_host_that_is_off(
    changes: dict[str, t.Any], reason: str
) -> None:
    found = choose_members_to_start([stopped(**changes), running()], MEMBERS)
    assert (found.start, found.awaited) == ((), "node-1")
    assert reason in found.reason


def test_others_start_if_they_are_a_quorum_without_the_stale_member() -> None:
    found = choose_members_to_start([stopped(log=1), running(), running(name="node-1", runs=False)], MEMBERS)
    assert (found.start, found.awaited) == (("node-1",), "")
    assert found.reason.startswith("node-2 has an outdated Raft log: it ends at entry 1")


def test_nothing_starts_beside_a_running_member_with_an_older_state() -> None:
    found = choose_members_to_start([stopped(), running(log=12)], MEMBERS)
    assert (found.start, found.awaited) == ((), "node-1")
    assert "node-3 has an outdated Raft log: it ends at entry 12" in found.reason


def test_lagging_member_of_a_running_quorum_does_not_prevent_a_start() -> None:
    assert choose_members_to_start([stopped(), running(log=12), running(name="node-1")], MEMBERS) == StartDecision(
        ("node-2",)
    )


@pytest.mark.parametrize(
    "alone", [running(mode="single"), running(mode="single", runs=False), running(mode="unmanaged")]
)
def test_nothing_starts_beside_a_single_sequencer(alone: Report) -> None:
    found = choose_members_to_start([stopped(), alone, running(name="node-1")], MEMBERS)
    assert found.start == () and found.reason.startswith("node-3 is set up as a single sequencer")


def test_the_host_with_the_longest_log_comes_back_first() -> None:
    members = [*MEMBERS, "node-4", "node-5"]
    recorded = {"node-1": 30, "node-4": 40, "node-5": 39}
    found = choose_members_to_start([stopped(recorded=recorded), running(recorded={})], members)
    assert (found.start, found.awaited) == ((), "node-4")
    assert found.reason == "a quorum is 3 of 5 members, but only 2 can run"
