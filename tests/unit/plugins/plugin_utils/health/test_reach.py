# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Closed ports and missing answers in ``status``, and in the choice of a successor."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.reach import list_closed_ports
from tests.unit.plugins.action.test_decide import NAMES, read_twice, run_decision
from tests.unit.plugins.plugin_utils.health.test_health import closing, findings, member, stopped
from tests.unit.plugins.typed_facts import complete_statuses

PORTS = {"raft": 5001, "handover": 5002, "p2p": 7676, "watch": 9310, "client": 9090, "execution": 30303}
PROXY = {"ports": [9090], "leaders": ["node-1"], "unreached": {name: [] for name in NAMES}}


def closed(target, purpose, *, is_refused=False):
    return {"failed": [{"address": target, "port": PORTS[purpose], "purpose": purpose, "is_refused": is_refused}]}


FOLLOWERS_CUT = {"node-2": closed("node-3", "raft"), "node-3": closed("node-2", "raft")}


def reading(name, reaches):
    return {
        "member_address": name,
        "unit_since_s": 99,
        "listening_ports": [9310, 30303],
        "reach": {"failed": [], **reaches.get(name, {})},
    }


def cluster(reaches, **more):
    return {name: member(name, **{**reading(name, reaches), **more}) for name in NAMES}


@pytest.mark.parametrize("purpose", ["raft", "handover", "p2p", "watch", "execution"])
def test_a_closed_port_is_reported_once_with_both_ends(purpose):
    result = closing(cluster(dict.fromkeys(["node-2", "node-3"], closed("node-1", purpose))))
    assert findings(result) == [("port-closed", "node-1")]
    assert f"TCP port {PORTS[purpose]} is closed from node-2 and node-3 to node-1." in result["lines"][0]


@pytest.mark.parametrize(("purpose", "since_s", "count"), [("p2p", 99, 1), ("p2p", 2, 0), ("handover", 99, 0)])
def test_a_refusal_counts_only_if_something_has_to_listen(purpose, since_s, count):
    assert (
        len(findings(closing(cluster({"node-2": closed("node-3", purpose, is_refused=True)}, unit_since_s=since_s))))
        == count
    )


@pytest.mark.parametrize("offset_s", [-300, 0, 300])
@pytest.mark.parametrize(("since_s", "count"), [(18, 0), (25, 1)])
def test_a_refusal_counts_only_if_the_node_was_running_at_that_time(since_s, count, offset_s):
    """A member that is behind is read last, because ``status`` waits for it to catch up."""
    source = member("node-2", **reading("node-2", {"node-2": closed("node-3", "p2p", is_refused=True)}))["status"]
    target = {**source, **reading("node-3", {}), "unit_since_s": since_s, "read_at": source["read_at"] + 12 + offset_s}
    source["received_at"], target["received_at"] = 50, 62
    statuses = complete_statuses({"node-2": source, "node-3": target})
    assert len(list_closed_ports(statuses)) == count


def test_a_watch_service_that_is_turned_off_is_no_closed_port():
    assert findings(closing(cluster({"node-2": closed("node-3", "watch", is_refused=True)}, listening_ports=[]))) == []


def test_the_ports_of_a_stopped_member_are_not_reported():
    results = {**cluster({"node-2": closed("node-3", "p2p")}), "node-3": stopped("node-3")}
    assert len(findings(closing(results))) == 1


def test_the_leader_may_not_fail_if_the_followers_cannot_reach_each_other():
    result = closing(cluster(FOLLOWERS_CUT))
    assert (findings(result), result["health"]["fault_tolerance"]) == ([("port-closed", None)], 0)


@pytest.mark.parametrize(
    ("leader", "expected"),
    [
        ({"silent_ports": [9090]}, [("clients-unanswered", "node-1")]),
        ({}, [("clients-unanswered", None)]),
        ({"is_drained": True}, []),
    ],
)
def test_clients_without_an_answer_are_one_finding(leader, expected):
    reaches = {"node-1": leader, "node-2": {"unanswered_ports": [9090]}, "node-3": {"unanswered_ports": [9090]}}
    assert findings(closing(cluster(reaches, clients={"proxy": PROXY}))) == expected


def decide(about, reaches, **variables):
    hosts = {
        name: {"evnode_leader": "node-2", "evnode_maintenance": "node-1", **read_twice(leader=name == "node-1")}
        for name in NAMES
    }
    for name, host in hosts.items():
        host["verification_reference"]["status"].update(reading(name, reaches))
    variables = {"restart_member": "node-1", "restart_scope": {"down": []}, **variables}
    return run_decision(about, hosts, discovery_chain={"joining": [], "cluster": {"quorum": 2}}, **variables)


@pytest.mark.parametrize(
    "about", ["check_leadership_transfer", "require_peers_in_sync", "check_maintenance_stop", "require_spare_member"]
)
def test_no_run_stops_a_leader_whose_successor_would_have_no_quorum(about):
    assert (
        "node-2 cannot reach TCP port 5001 of node-3. node-1 still leads"
        in decide(about, FOLLOWERS_CUT, **({"restart_member": ""} if about == "check_leadership_transfer" else {}))[
            "msg"
        ]
    )


@pytest.mark.parametrize(
    "reaches",
    [
        {"node-2": {"proxy_error": "down"}},
        {"node-2": {"silent_ports": [9090]}},
        {"node-3": closed("node-2", "client")},
        {"node-1": closed("node-2", "watch")},
    ],
)
def test_lead_refuses_a_member_that_cannot_serve_clients_and_other_runs_avoid_it(reaches):
    assert "node-2 cannot serve clients" in decide("check_leadership_transfer", reaches, restart_member="")["msg"]
    for about in ("require_peers_in_sync", "check_maintenance_stop"):
        assert decide(about, reaches)["successor"] == "node-3"


def test_a_restart_continues_if_no_member_can_serve_clients():
    reaches = {name: {"proxy_error": "down"} for name in NAMES}
    assert decide("require_peers_in_sync", reaches)["successor"] == "node-2"
    assert decide("check_leadership_transfer", reaches, restart_member="node-3")["successor"] == "node-3"


def test_a_member_with_a_closed_p2p_port_is_the_last_choice():
    assert decide("require_peers_in_sync", {"node-3": closed("node-2", "p2p")})["successor"] == "node-3"
