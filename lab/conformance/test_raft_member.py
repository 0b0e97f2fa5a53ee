# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A single Raft member: addresses, timings, peers, sealing, and that RPC is down until it has a role."""

from __future__ import annotations

import pytest

from lab.retries import count_attempts

from .cluster import (
    BOOTSTRAPPED,
    EXISTING_STATE,
    HALTED,
    ask_for_vote,
    assert_start_fails,
    clear_raft_state,
    members_of,
    offline_head,
    produce_until,
    seal,
    stop_cleanly,
)
from .node import Bench, Node, RpcError, port_open

NOT_ADVERTISABLE = "create raft node: create transport: local bind address is not advertisable"


def five_members(bench: Bench, **raft: object) -> list[Node]:
    """Return five members of a chain without blocks. Only the first is meant to be started."""
    first = bench.sequencer()
    members = members_of(bench, first, 5, data=False)
    for member in members:
        member.as_member(members, raft)
    return members


@pytest.mark.parametrize(
    ("settings", "text"),
    [
        ({"raft_addr": "0.0.0.0:{port}"}, NOT_ADVERTISABLE),
        ({"raft_addr": ":{port}"}, NOT_ADVERTISABLE),
        ({"raft_addr": "[::]:{port}"}, NOT_ADVERTISABLE),
        ({"raft_addr": "192.0.2.1:{port}"}, "bind: cannot assign requested address"),
        ({"node_id": ""}, "node ID is required"),
        ({"raft_addr": ""}, "raft address is required"),
        ({"raft_dir": ""}, "raft directory is required"),
        (
            {"leader_lease_timeout": "100ms", "heartbeat_timeout": "92ms", "election_timeout": "368ms"},
            "create raft: LeaderLeaseTimeout (100ms) cannot be larger than heartbeat timeout (92ms)",
        ),
        (
            {"heartbeat_timeout": "2s", "election_timeout": "1s"},
            "election timeout (1s) must be >= heartbeat timeout (2s)",
        ),
        (
            {"heartbeat_timeout": "2s", "election_timeout": "0s"},
            "create raft: ElectionTimeout (1s) must be equal or greater than Heartbeat Timeout (2s)",
        ),
        ({"heartbeat_timeout": "4ms", "leader_lease_timeout": "4ms"}, "create raft: HeartbeatTimeout is too low"),
        (
            {"heartbeat_timeout": 92, "leader_lease_timeout": 46, "election_timeout": "1s"},
            "create raft: HeartbeatTimeout is too low",
        ),
        ({"leader_lease_timeout": "2ms"}, "create raft: LeaderLeaseTimeout is too low"),
        ({"send_timeout": "0s"}, "send timeout must be positive"),
        ({"heartbeat_timeout": "0s"}, "heartbeat timeout must be positive"),
        ({"snap_count": 0}, "create snapshot store: must retain at least one snapshot"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_invalid_raft_settings_are_refused(bench: Bench, settings: dict[str, object], text: str) -> None:
    node = five_members(bench)[0]
    if address := settings.get("raft_addr"):
        settings = {"raft_addr": str(address).format(port=node.ports.raft)}
    node.write_config(raft=settings)
    assert_start_fails(node, text)
    assert not port_open(node.ports.raft)


@pytest.mark.parametrize(
    ("peers", "text"),
    [
        ("node-2 @ {2} , node-3 @ {3}", ""),
        ("node-1@{1},node-2@{2}", ""),
        ("node-2@{2},", "expecting nodeID@address for peer"),
        ("node-1@{2},node-3@{3}", "error while starting leader election: duplicate peers found in config"),
        ("node-2@{2},node-3@{2}", "bootstrap cluster: found duplicate address in configuration"),
    ],
    ids=["blanks", "own entry", "empty element", "own id with another address", "another id with the same address"],
)
def test_peer_list_validation(bench: Bench, peers: str, text: str) -> None:
    members = five_members(bench)
    node = members[0]
    node.write_config(raft={"peers": peers.format("", *(member.raft_addr for member in members))})
    if text:
        assert_start_fails(node, text)
    else:
        node.start()
        node.wait_log(BOOTSTRAPPED)


def test_member_without_quorum_has_no_role_and_no_rpc(bench: Bench) -> None:
    first = bench.sequencer()
    head = produce_until(first, 3)
    members = members_of(bench, first, 5, data=False)
    first.as_member(
        members, {"heartbeat_timeout": "100ms", "election_timeout": "200ms", "leader_lease_timeout": "50ms"}
    )
    first.start()
    first.wait_log(BOOTSTRAPPED)
    assert port_open(first.ports.raft)
    first.wait_log("starting election")
    election_rounds = "pre-vote" if first.log_has("pre-vote") else "starting election"
    first.wait("five rounds of elections without a winner", lambda: first.log().count(election_rounds) >= 5)
    with pytest.raises(RpcError) as nothing:
        first.state()
    assert nothing.value.kind == "refused"
    assert first.stop() == 0 and first.log_has(HALTED), first.describe()
    assert not first.log_has("Started RPC server") and not first.log_has("produced block")
    assert offline_head(first) == head


def test_a_sealed_member_starts_with_its_state_and_ignores_other_peers(bench: Bench) -> None:
    first = bench.sequencer()
    head = produce_until(first, 3)
    members = members_of(bench, first, 5)
    member = members[1]
    member.as_member(members)
    seal(member)
    assert {entry.name for entry in member.raft_dir.iterdir()} >= {"raft-log.db", "raft-stable.db", "snapshots"}
    member.write_config(raft={"peers": f"node-9@{first.raft_addr}"})
    member.start()
    # A vote request is harmless at any time.
    ask_for_vote(member, first)
    member.wait_log(EXISTING_STATE)
    member.wait_log("node-5")
    assert not member.log_has(BOOTSTRAPPED) and not member.log_has("node-9"), member.describe()
    assert member.stop() == 0
    assert offline_head(member) == head


def test_vote_request_before_bootstrap_breaks_a_member(bench: Bench) -> None:
    """Provoke the bootstrap race: the listener opens before the membership is written."""
    members = five_members(bench)
    node = members[0]
    lost = "error while starting leader election: bootstrap cluster: bootstrap only works on new clusters"
    # If this process does not get the CPU in time, the node wins the race.
    for _attempt in count_attempts("the bootstrap race", 10):
        node.start()
        ask_for_vote(node, members[1])
        node.wait("it has won or lost the race", lambda: node.log_has(BOOTSTRAPPED) or not node.alive, running=False)
        if not node.log_has(BOOTSTRAPPED):
            break
        stop_cleanly(node)
        clear_raft_state(node)
    assert node.wait_exit() == 1, node.describe()
    assert node.log_has(lost), node.describe(60)
    # It fails to start even without further requests, because the term is on its disk.
    assert_start_fails(node, lost)
    clear_raft_state(node)
    node.start()
    node.wait_log(BOOTSTRAPPED)
