# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.table import (
    full_node_peers,
    member_rows,
    table,
)
from tests.unit.plugins.typed_facts import complete_statuses


def test_table_shows_node_and_client_and_missing_values():
    client = {"height": 21, "syncing": True}
    leader = {
        "height": 22, "leader": True, "raft_index": 70, "unit_active": True, "unit_since_s": 7300.0,
        "execution": client,
    }  # fmt: skip
    lags = {"height": 20, "leader": False, "unit_active": True, "unit_since_s": 12.3}
    down = {"height": None, "reasons": {"height": "refused"}}
    shown = table(member_rows(complete_statuses({"node-1": leader, "node-2": lags, "node-3": down})))
    assert shown == [
        "member  role      height  behind  raft index  client  unit    since",
        "node-1  leader    22      0       70          21      active  2 h",
        "node-2  follower  20      2       -           -       active  12 s",
        "node-3  -         -       -       -           -       -       -",
    ]


def test_empty_columns_are_omitted():
    status = {"height": 7, "leader": None, "unit_active": False}
    rows = member_rows(
        complete_statuses({"node-1": {**status, "mode": "single"}, "node-2": {**status, "mode": "follower"}})
    )
    assert table(rows)[:2] == [
        "member  role              height  behind  unit",
        "node-1  single sequencer  7       0       not active",
    ]


def test_full_node_peers_list_every_member_that_can_produce():
    def status(peer_id, **more):
        return {"peer_id": peer_id, "p2p_address": f"/ip4/127.0.0.1/tcp/7676/p2p/{peer_id}", **more}

    addresses = {"node-1": "10.0.0.1", "node-2": "fd00::2", "node-3": "node-3.example", "node-4": "10.0.0.4"}
    cluster = {
        "node-1": status("A", raft=True),
        "node-2": status("B", raft=True),
        "node-3": status("C", raft=True),
        "node-4": {"raft": None, "peer_id": None, "p2p_address": None},
    }
    assert full_node_peers(complete_statuses(cluster), addresses) == (
        "/ip4/10.0.0.1/tcp/7676/p2p/A,/ip6/fd00::2/tcp/7676/p2p/B,/dns/node-3.example/tcp/7676/p2p/C"
    )
    alone = {"node-1": status("A", raft=False, mode="single"), "node-2": status("B", raft=False, mode="follower")}
    assert full_node_peers(complete_statuses(alone), addresses) == "/ip4/10.0.0.1/tcp/7676/p2p/A"


@pytest.mark.parametrize(
    "answer",
    [
        {"peer_id": "B,/ip4/203.0.113.1/tcp/1/p2p/C"},
        {"p2p_address": "/ip4/127.0.0.1/tcp/1,/ip4/203.0.113.1/p2p/C"},
        {"p2p_address": "/ip4/127.0.0.1/tcp/1\nsigner: none/p2p/C"},
    ],
)
def test_node_cannot_inject_text_into_the_peer_list(answer):
    own = {"mode": "single", "peer_id": "B", "p2p_address": "/ip4/127.0.0.1/tcp/7676/p2p/B"}
    assert full_node_peers(complete_statuses({"node-1": {**own, **answer}}), {"node-1": "10.0.0.1"}) == ""
