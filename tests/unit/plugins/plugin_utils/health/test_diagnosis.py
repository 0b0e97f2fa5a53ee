# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""``status`` names the cause of a fault, and the command that fixes it."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.leader_history import describe_leader_changes
from tests.unit.plugins.plugin_utils.health.test_health import (
    UNREACHABLE,
    closing,
    cluster,
    findings,
    member,
    node,
    single,
    stopped,
)

DISK = {"path": "/data", "total": 100 << 30}
IN_MAINTENANCE = {"is_on": True, "members": ["node-3"]}


@pytest.mark.parametrize(
    ("third", "reason", "text"),
    [
        (stopped("node-3", crashes=4, last_error="Error: unknown flag: --x"), "crash-loop", "has a valid value"),
        (stopped("node-3", last_error="Error: address already in use"), "member-stopped", "Stop the other process"),
        (stopped("node-3", crashes=4, disk={**DISK, "free": 0}), "disk-full", "/data is full"),
        (member("node-3", disk={**DISK, "free": 1 << 30}), "disk-full", "only 1024 MiB"),
        (
            member("node-3", disk={**DISK, "free": 0}, reasons={"execution": "refused"}),
            "disk-full",
            "Its execution client is down, and the disk with /data is full",
        ),
        (
            member(
                "node-3",
                disk={**DISK, "free": 0},
                missing_protections=[
                    {"protection": "service-duties", "reason": "No space left on device", "remedy": ""}
                ],
            ),
            "disk-full",
            "only 0 MiB",
        ),
        (
            member("node-3", execution={"height": 9}, stored_height=520, is_replaying=True),
            "execution-replaying",
            "at 9 of 520",
        ),
        (
            stopped("node-3", crashes=4, execution={"height": 9}, is_head_rejected=True),
            "abandoned-block",
            "-e evnode_restart=node-3",
        ),
        (stopped("node-3", maintenance=IN_MAINTENANCE), "maintenance", "-e evnode_maintenance=node-3"),
        ({"failed": True, "msg": "Missing sudo password"}, "no-sudo", "known to be in sync"),
    ],
)
def test_one_cause_gives_one_finding(third, reason, text):
    result = closing({**cluster(), "node-3": third})
    assert findings(result) == [(reason, "node-3")] and text in " ".join(result["lines"])
    assert "rebuild" not in " ".join(result["lines"])


@pytest.mark.parametrize("state", [{"age_s": 60}, {"height": None}, {"height": None, "unit_active": False}], ids=str)
def test_a_single_sequencer_with_an_abandoned_block_gets_steps_that_need_no_cluster(state):
    result = closing(single(execution={"height": 521}, is_head_rejected=True, **state))
    assert findings(result) == [("abandoned-block", "node-1")] and result["health"]["state"] == "down"
    assert "to-block 520" in " ".join(result["lines"]) and "evnode_restart" not in " ".join(result["lines"])


def test_a_full_node_with_an_abandoned_block():
    follower = node("follower", height=None, execution={"height": 9}, is_head_rejected=True)
    assert findings(closing({**single(), "node-2": follower})) == [("abandoned-block", "node-2")]


def test_the_others_remember_the_maintenance_of_a_host_that_is_off():
    results = cluster(maintenance={**IN_MAINTENANCE, "is_on": False})
    assert findings(closing(results)) == []
    result = closing({**results, "node-3": UNREACHABLE})
    assert (findings(result), result["health"]["fault_tolerance"]) == ([("maintenance", "node-3")], 0)


def test_a_block_from_the_future_is_not_recent():
    result = closing(cluster(age_s=-90))
    assert findings(result) == [("block-in-future", "node-1")] and result["failure"]


def test_a_wrong_unit_name():
    absent = node("absent", height=None, unit_active=False, profile={"settings_known": False}, member_units=["seq"])
    result = closing(dict.fromkeys(cluster(), absent))
    assert findings(result) == [("wrong-unit", None)] and "evnode_service: seq" in " ".join(result["lines"])


def test_leader_changes_ignore_restarts_of_the_watch_service_and_old_causes():
    def journal(*events):
        return {"read_at": 1000, "leader_events": [dict(zip(("at", "term", "cause"), e, strict=True)) for e in events]}

    statuses = {
        "a": journal(
            (60, 2, None), (299, None, "Planned."), (400, None, "A lost election."), (970, 5, None), (990, 5, None)
        ),
        "b": journal((300, 3, None)),
    }
    assert describe_leader_changes(statuses, "a") == [
        "a has led for 30 s. Last leader changes:",
        "  1970-01-01 00:16:10 UTC  a  (The previous leader stepped down or stopped; see its journal)",
        "  1970-01-01 00:05:00 UTC  b  (a: Planned)",
        "  1970-01-01 00:01:00 UTC  a  (First recorded leader)",
    ]
    assert describe_leader_changes({"b": statuses["b"]}, "b")[0].startswith("b has led for at least ")


@pytest.mark.parametrize(
    ("cause", "reason"),
    [
        ({"crashes": 4}, "crash-loop"),
        ({"height": 8, "age_s": 500, "execution": {"height": 9}, "is_head_rejected": True}, "abandoned-block"),
    ],
)
def test_a_node_that_crashes_while_it_is_read_has_one_finding(cause, reason) -> None:
    third = member("node-3", reasons={"da": "refused"}, profile={"restart": "the unit is activating"}, **cause)
    assert findings(closing({**cluster(), "node-3": third})) == [(reason, "node-3")]
