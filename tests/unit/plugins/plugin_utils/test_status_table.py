# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._decisions.status_table import (
    full_node_peers,
    members,
    standstill,
    table,
)


def test_the_table_tells_of_both_layers_and_of_what_is_missing():
    client = {"height": 21, "syncing": True}
    leader = {
        "height": 22, "leader": True, "raft_index": 70, "unit_active": True, "unit_since_s": 7300.0,
        "execution": client,
    }  # fmt: skip
    lags = {"height": 20, "leader": False, "unit_active": True, "unit_since_s": 12.3}
    down = {"height": None, "reasons": {"height": "refused"}}
    shown = table(members({"node-1": leader, "node-2": lags, "node-3": down}))
    assert shown == [
        "member  role      height  behind  raft index  client  unit    since",
        "node-1  leader    22      0       70          21      active  2 h",
        "node-2  follower  20      2       -           -       active  12 s",
        "node-3  -         -       -       -           -       -       -",
        "node-1: its execution client is syncing from peers instead of from its node",
        "node-3: refused",
    ]


def test_a_client_that_lags_or_is_silent_is_named():
    lags = {"height": 400, "execution": {"height": 200, "syncing": False}}
    silent = {"height": 400, "execution": None, "reasons": {"execution": "http://127.0.0.1:8545 gave no answer"}}
    assert table(members({"node-1": lags, "node-2": silent}))[3:] == [
        "node-1: its execution client is 200 blocks behind, so it cannot produce blocks",
        "node-2: its execution client does not respond: http://127.0.0.1:8545 gave no answer",
    ]


def test_columns_that_say_nothing_are_left_out():
    status = {"height": 7, "leader": None, "unit_active": False}
    rows = members({"node-1": {**status, "mode": "single"}, "node-2": {**status, "mode": "follower"}})
    assert table(rows)[:2] == [
        "member  role              height  behind  unit",
        "node-1  single sequencer  7       0       not active",
    ]


def test_a_line_break_in_an_answer_begins_no_line():
    rows = members({"node-1": {"reasons": {"height": "refused\nnode-2  leader  4711"}}})
    assert table(rows)[-1] == "node-1: refused node-2 leader 4711"


def test_a_sequencer_without_a_unit_is_no_second_writer():
    """It is the only one, and who reads this must not end it."""
    container = {"engine": "docker", "name": "seq", "id": "3f1c", "compose_project": None, "started_by_unit": None}
    start = {"kind": "container", "unit": None, "process": {"user": "root"}, "container": container}
    node = {"pid": 9, "program": "/evm", "home": "/root", "chain_id": None, "aggregator": True, "origin": start}
    node["started_by"] = "docker-3f1c.scope"
    statuses = {"node-1": {"mode": "absent", "unit_active": False, "height": 7, "strays": [node]}, "node-2": {}}
    lines = table(members(statuses))
    assert lines[1].startswith("node-1  single sequencer  7")
    assert lines[3] == (
        "node-1: its node runs in the docker container seq (process 9, /evm); run --tags preflight to see how to "
        "move it to a systemd unit"
    )
    statuses["node-2"] = {"mode": "single", "unit_active": True}
    assert "node-1: POSSIBLE SPLIT BRAIN: process 9" in "\n".join(table(members(statuses)))


def test_other_full_nodes_get_the_addresses_of_all_who_can_make_blocks():
    def status(peer_id, **more):
        return {"peer_id": peer_id, "p2p_address": f"/ip4/127.0.0.1/tcp/7676/p2p/{peer_id}", **more}

    addresses = {"node-1": "10.0.0.1", "node-2": "fd00::2", "node-3": "node-3.example", "node-4": "10.0.0.4"}
    cluster = {
        "node-1": status("A", raft=True),
        "node-2": status("B", raft=True),
        "node-3": status("C", raft=True),
        "node-4": {"raft": None, "peer_id": None, "p2p_address": None},
    }
    assert full_node_peers(cluster, addresses) == (
        "/ip4/10.0.0.1/tcp/7676/p2p/A,/ip6/fd00::2/tcp/7676/p2p/B,/dns/node-3.example/tcp/7676/p2p/C"
    )
    alone = {"node-1": status("A", raft=False, mode="single"), "node-2": status("B", raft=False, mode="follower")}
    assert full_node_peers(alone, addresses) == "/ip4/10.0.0.1/tcp/7676/p2p/A"


@pytest.mark.parametrize(
    "answer",
    [
        {"peer_id": "B,/ip4/203.0.113.1/tcp/1/p2p/C"},
        {"p2p_address": "/ip4/127.0.0.1/tcp/1,/ip4/203.0.113.1/p2p/C"},
        {"p2p_address": "/ip4/127.0.0.1/tcp/1\nsigner: none/p2p/C"},
    ],
)
def test_a_node_adds_no_text_of_its_own_to_the_peers_of_others(answer):
    own = {"mode": "single", "peer_id": "B", "p2p_address": "/ip4/127.0.0.1/tcp/7676/p2p/B"}
    assert full_node_peers({"node-1": {**own, **answer}}, {"node-1": "10.0.0.1"}) == ""


def test_a_single_sequencer_beside_a_cluster_is_the_first_thing_to_read():
    member = {"height": 90, "raft": True, "leader": True, "mode": "raft", "unit_active": True}
    old = {"height": 40, "raft": False, "mode": "unmanaged", "unit_active": True}
    (row, *others) = members({"node-1": old, "node-2": member, "node-3": {**member, "leader": False}})
    assert row["trouble"][0].startswith("SPLIT BRAIN: it runs as a single sequencer while node-2, node-3 are in")
    assert [other["trouble"] for other in others] == [[], []]
    assert members({"node-1": old, "node-2": {"mode": "follower", "unit_active": True}})[0]["trouble"] == []


@pytest.mark.parametrize(
    ("running", "leads", "part"),
    [
        (1, False, "1 of 3 members are running, but a quorum is 2. To start the stopped members"),
        (2, False, "There is no leader"),
        (2, True, ""),
    ],
)
def test_why_a_cluster_makes_no_block(running: int, leads: bool, part: str):
    statuses = {
        f"node-{number}": {"mode": "raft", "unit_active": number < running, "leader": leads and number == 0}
        for number in range(3)
    }
    found = standstill(statuses, "COMMAND")
    assert part in found and bool(part) == bool(found)
    assert found.endswith("run COMMAND") is (running == 1)


@pytest.mark.parametrize(
    ("sequencer", "part"),
    [
        ({"mode": "single", "unit_active": True}, ""),
        ({"mode": "unmanaged", "unit_active": False, "strays": [{"aggregator": True}]}, ""),
        ({"mode": "unmanaged", "unit_active": False}, "no node is running on any reachable host"),
        ({"reasons": {"height": "no route"}}, "No member could be queried"),
    ],
    ids=["it runs", "it runs in a container", "it is stopped", "nobody answers"],
)
def test_whether_a_single_sequencer_makes_blocks(sequencer: dict[str, Any], part: str):
    silent = {"reasons": {"height": "no route"}}
    found = standstill({"node-1": sequencer, "node-2": silent}, "COMMAND")
    assert part in found and bool(part) == bool(found)


def test_a_block_of_another_history_is_named():
    forks = [{"height": 7, "block_hash": "aa", "parent_hash": "bb"}]
    status = {"height": 9, "history": {"lowest": 1, "highest": 9, "forks": forks}}
    assert table(members({"node-1": {"height": 9}, "node-2": status}))[-1] == (
        "node-2: has an orphaned block at height 7; run --tags verify for details"
    )


def test_a_level_follower_that_raft_does_not_reach_is_named():
    reasons = {"raft_index": "10.0.0.2:5001 cannot be reached: Connection refused"}
    (row,) = members({"node-2": {"height": 9, "leader": False, "raft": True, "mode": "raft", "reasons": reasons}})
    assert row["role"] == "follower"
    assert row["trouble"] == [
        f"Raft does not respond, so this member does not count towards the quorum: {reasons['raft_index']}"
    ]
