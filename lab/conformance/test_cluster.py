# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters: continuity at the cutover, who may lead at Raft height 0 and the effects, losing leadership, rollback."""

from __future__ import annotations

import http.client
import json
import select
import shutil
import signal
import time
from collections.abc import Sequence

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import query_member, trigger_election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_store import newest_block
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath

from .cluster import (
    EAGER,
    EXISTING_STATE,
    FOLLOWING,
    HALTED,
    LEADING,
    PATIENT,
    Head,
    members_of,
    offline_chain,
    offline_head,
    pin,
    produce_until,
    running_cluster,
    same_header,
    seal,
    start_pinned,
    stop_cleanly,
    stop_when_replicated,
)
from .node import Bench, Node

LOST = "leader lock lost"
P2P_WAIT = "headers not yet available from peers, waiting to initialize header sync"
INITIALIZED = "initialized state"
LATER = {**EAGER, "heartbeat_timeout": "3s", "election_timeout": "3s"}


def leaders(members: Sequence[Node]) -> list[str]:
    """Return the names of the members that report being the leader."""
    answers = [json.loads(member.request("GET", "/raft/node")[1]) for member in members]
    assert [answer["node_id"] for answer in answers] == [member.name for member in members]
    return [answer["node_id"] for answer in answers if answer["is_leader"]]


def leaderless_cluster(bench: Bench) -> tuple[list[Node], Head]:
    """Start three members with equal stores, none of which starts an election by itself within a test."""
    first = bench.sequencer()
    head = produce_until(first, 3)
    members = members_of(bench, first, 3)
    for member in members:
        member.as_member(members, PATIENT)
        seal(member)
    for member in members:
        member.start()
    for member in members:
        member.wait_log(EXISTING_STATE)
    return members, head


def test_sealed_and_pinned_cluster_continues_at_the_next_block(bench: Bench) -> None:
    """The collection's procedure: equal stores, sealed joiners, and one first leader."""
    first = bench.sequencer()
    head = produce_until(first, 5)
    members = members_of(bench, first, 5)
    pin(members, first)
    for member in members[1:]:
        seal(member)
        assert offline_head(member) == head
    start_pinned(members, first)
    for member in members:
        member.wait_height(head.height + 3)
    assert all(member.log_has(EXISTING_STATE) for member in members[1:])
    assert first.parent_hash(head.height + 1) == head.hash
    for height in range(head.height, head.height + 4):
        assert same_header(members, height)
    assert leaders(members) == [first.name]
    assert first.log_has(LEADING) and all(member.log_has(FOLLOWING) for member in members[1:])
    assert first.log_has("produced block") and not any(member.log_has("produced block") for member in members[1:])
    assert all(member.log_has("syncing block") for member in members[1:])
    times = [int(first.header(height)["header"]["time"]) for height in range(1, head.height + 4)]
    assert times == sorted(set(times))


def test_follower_stops_with_0_and_rejoins(bench: Bench) -> None:
    members, _ = running_cluster(bench)
    follower = members[1]
    assert follower.stop() == 0
    assert follower.log_has(HALTED), follower.describe()
    reached = members[0].height() + 4
    members[0].wait_height(reached)
    follower.start()
    follower.wait_height(reached)
    assert follower.log_has(EXISTING_STATE)
    assert same_header([members[0], follower], reached)


def test_stopped_leader_transfers_leadership_and_may_exit_1(bench: Bench) -> None:
    members, _ = running_cluster(bench)
    old, others = members[0], members[1:]
    code = old.stop()
    assert code in (0, 1), old.describe()
    assert code == 0 or old.log_has(LOST), old.describe()
    assert old.log_has(HALTED), old.describe()
    print(f"a stopped leader exited {code}")
    stopped_at = offline_head(old)
    for member in others:
        member.wait_height(stopped_at.height + 2)
    assert same_header(others, stopped_at.height)
    assert others[0].parent_hash(stopped_at.height + 1) == stopped_at.hash
    assert len(leaders(others)) == 1


def test_elected_follower_closes_its_rpc_connections_before_it_leads(bench: Bench) -> None:
    """The guard takes an open connection as proof that the node cannot produce a block yet."""
    members, _head = running_cluster(bench)
    followers = [member for member in members if member.name not in leaders(members)]
    connections = [http.client.HTTPConnection(follower.rpc_addr, timeout=30) for follower in followers]
    for connection in connections:
        connection.request("GET", "/raft/node")
        assert json.load(connection.getresponse())["is_leader"] is False
        assert not select.select([connection.sock], [], [], 0)[0]
    next(member for member in members if member not in followers).stop()
    elected = followers[0].wait("a new leader", lambda: next((one for one in followers if one.log_has(LEADING)), None))
    assert select.select([connections[followers.index(elected)].sock], [], [], 0)[0]
    for connection in connections:
        connection.close()


def test_leader_exits_when_its_lease_expires(bench: Bench) -> None:
    members, _ = running_cluster(bench)
    for member in members[1:]:
        member.kill()
    leader = members[0]
    assert leader.wait_exit(10.0) == 1, leader.describe()
    assert leader.log_has("failed to contact quorum of nodes, stepping down"), leader.describe()
    assert leader.log_has(LOST), leader.describe()


@pytest.mark.parametrize("lease", ["175ms", "10s"])
def test_leader_with_one_follower_survives_its_stall_only_within_the_lease(bench: Bench, lease: str) -> None:
    """In the first second of a three-member cluster, one joiner still serves block N, so the quorum needs the other."""
    first = bench.sequencer()
    head = produce_until(first, 3)
    members = members_of(bench, first, 3)
    follower = members[1]
    pin(members, first)
    first.as_member(
        members, {**EAGER, "heartbeat_timeout": "10s", "election_timeout": "10s", "leader_lease_timeout": lease}
    )
    seal(first)
    seal(follower)
    follower.start()
    first.start()
    first.wait_log(EXISTING_STATE)
    follower.wait_log(EXISTING_STATE)
    trigger_election(first.raft_addr, timeout=5.0)
    first.wait_log(LEADING)
    follower.signal(signal.SIGSTOP)
    time.sleep(0.6)
    follower.signal(signal.SIGCONT)
    if lease == "175ms":
        assert first.wait_exit() == 1, first.describe()
        assert first.log_has("failed to contact quorum of nodes, stepping down"), first.describe()
    else:
        first.wait_height(head.height + 1)


def test_first_leader_without_a_block_in_its_raft_log_restarts_and_produces_it(bench: Bench) -> None:
    """This is why a handover may restart it immediately: no node can have a block that is not in its log."""
    members, head = leaderless_cluster(bench)
    first = members[0]
    trigger_election(first.raft_addr, timeout=5.0)
    first.wait_log(LEADING)
    first.kill()
    assert newest_block(TrustedPath(f"{first.raft_dir}/raft-log.db")) == 0, "it waits for a block time first"
    first.start()
    first.wait_log(EXISTING_STATE)
    trigger_election(first.raft_addr, timeout=5.0)
    for member in members:
        member.wait_height(head.height + 2)
    assert same_header(members, head.height + 1) and first.parent_hash(head.height + 1) == head.hash


def test_another_member_takes_over_on_request_after_the_first_leader_produced_a_block(bench: Bench) -> None:
    members, head = leaderless_cluster(bench)
    first, *others = members
    trigger_election(first.raft_addr, timeout=5.0)
    for member in others:
        member.wait_height(head.height + 1)
    # The block itself arrives over P2P, possibly before its Raft log entry.
    index = query_member(first.raft_addr, timeout=5.0).last_index
    first.wait(
        "its Raft log on all", lambda: min(query_member(it.raft_addr, timeout=5.0).last_index for it in others) >= index
    )
    first.kill()
    assert newest_block(TrustedPath(f"{first.raft_dir}/raft-log.db")) > head.height
    successor = max(others, key=lambda member: query_member(member.raft_addr, timeout=5.0).last_index)
    trigger_election(successor.raft_addr, timeout=5.0)
    tip = max(member.height() for member in others)
    for member in others:
        member.wait_height(tip + 2)
    assert leaders(others) == [successor.name]
    assert same_header(others, head.height + 1)


def test_stale_member_can_win_at_raft_height_0_and_double_sign(bench: Bench) -> None:
    """The hazard in ev-node's guide: node-1 continued after the copy, and the candidate has the old store."""
    first = bench.sequencer()
    old = produce_until(first, 4)
    members = members_of(bench, first, 3)
    true_head = produce_until(first, old.height + 4)
    true_chain = offline_chain(first)
    stale = members[1]
    pin(members, stale)
    start_pinned(members, stale)
    stale.wait_height(old.height + 1)
    signed_again = stale.header(old.height + 1)
    assert true_head.height > old.height
    assert signed_again != true_chain[old.height], "the stale winner holds the original block"
    assert signed_again["header"]["lastHeaderHash"] == old.hash
    assert signed_again["signer"] == true_chain[old.height]["signer"]
    assert stale.log_has(LEADING) and not first.log_has(LEADING)


def test_equal_timings_let_any_member_lead(bench: Bench) -> None:
    """Which member wins is random. That exactly one leads and the others follow is not."""
    first = bench.sequencer()
    head = produce_until(first, 3)
    members = members_of(bench, first, 3)
    for member in members:
        member.as_member(
            members, {**EAGER, "heartbeat_timeout": "1s", "election_timeout": "2s", "leader_lease_timeout": "1s"}
        )
        seal(member)
    for member in members:
        member.start()
    for member in members:
        member.wait_height(head.height + 1)
    assert len(leaders(members)) == 1
    assert same_header(members, head.height + 1)
    assert members[0].parent_hash(head.height + 1) == head.hash


def test_follower_promoted_at_raft_height_0_exits(bench: Bench) -> None:
    """The first leader dies before its first block. The next leader has followed, and its store is not empty."""
    first = bench.sequencer()
    produce_until(first, 3)
    members = members_of(bench, first, 3)
    followers = members[1:]
    # The followers' timeout expires after the first election, but soon after its winner dies. A follower with a longer
    # timeout would refuse its vote to the other one for that long.
    for member in members:
        member.as_member(members, EAGER if member is first else LATER)
        seal(member)
    # Longer than this test, so the first leader leads but produces no block.
    first.write_config(node={"block_time": "10m"})
    for member in members:
        member.start()
    first.wait_log(LEADING)
    for member in followers:
        member.wait_log(FOLLOWING)
        member.wait_log("raft state still at height 0 after wait; skipping recovery to allow normal sync")
    first.kill()

    def ended() -> Node | None:
        return next((member for member in followers if not member.alive), None)

    successor = bench.wait("one of the followers to end", ended, 30.0)
    assert successor.exit_code == 1, successor.describe()
    assert successor.log_has("became leader but not synced, attempting recovery"), successor.describe()
    assert successor.log_has("recovery failed") and successor.log_has(
        "unmarshal header: signed header's Header is nil"
    ), successor.describe()
    assert not any(member.log_has("produced block") for member in members)


def test_first_leader_with_a_foreign_signer_exits_without_a_block(bench: Bench) -> None:
    """It transfers the leadership before it exits, so its log has either the reason or only the lost leadership."""
    first = bench.sequencer()
    produce_until(first, 3)
    members = members_of(bench, first, 3)
    foreign = bench.sequencer("stranger")
    shutil.copy(foreign.signer_file, first.signer_file)
    pin(members, first)
    start_pinned(members, first)
    assert first.wait_exit(20.0) == 1, first.describe()
    assert first.log_has(LEADING)
    assert first.log_has("not a proposer") or first.log_has(LOST), first.describe()
    assert not any(member.log_has("produced block") for member in members)


@pytest.mark.parametrize("anchored", [False, True], ids=["members-as-peers", "anchor-as-only-peer"])
def test_the_first_leader_waits_for_p2p_unless_an_anchor_is_its_only_peer(bench: Bench, anchored: bool) -> None:
    first = bench.sequencer(block_time="500ms")
    first.start()
    first.wait_height(2)
    members = [first, *(bench.joiner(f"node-{number}", first) for number in range(2, 6))]
    # Without an anchor, only members may know node-1, because the leader asks every connected peer.
    anchors = [bench.joiner("anchor", first)] if anchored else []
    for node in [*members[1:], *anchors]:
        node.start()
    head = stop_when_replicated(first, [*members[1:], *anchors])
    for node in [*members[1:], *anchors]:
        node.wait_height(head.height)
    for member in members[1:]:
        stop_cleanly(member)
    pin(members, first)
    if anchored:
        first.as_member(members, EAGER, p2p_peers=anchors)
    for member in members[1:]:
        seal(member)
    start_pinned(members, first)
    leading = first.wait_log(LEADING)
    waited = first.wait_log(INITIALIZED, 40.0) - leading
    first.wait_height(head.height + 1)
    print(f"P2P wait of the first leader, {'anchor' if anchored else 'members'}: {waited:.2f} s")
    assert first.parent_hash(head.height + 1) == head.hash
    assert first.log_has(P2P_WAIT) is not anchored, first.describe()
    if anchored:
        anchors[0].wait_height(head.height + 1)


def test_single_sequencer_continues_from_the_most_advanced_member(bench: Bench) -> None:
    members, head = running_cluster(bench)
    for member in members:  # simultaneously, as an operator would stop a cluster
        member.signal(signal.SIGTERM)
    for member in members:
        assert member.wait_exit() in (0, 1)
    heads = [offline_head(member) for member in members]
    best = max(range(len(members)), key=lambda index: heads[index].height)
    chains = [offline_chain(member) for member in members]
    assert heads[best].height > head.height
    assert all(chains[best][: len(chain)] == chain for chain in chains)
    survivor = members[best]
    survivor.as_single()
    survivor.start("--evnode.raft.enable=false")
    survivor.wait_height(heads[best].height + 2)
    assert survivor.parent_hash(heads[best].height + 1) == heads[best].hash
    stop_cleanly(survivor)


def test_raft_directories_from_before_a_rollback_stop_the_leader(bench: Bench) -> None:
    members, _ = running_cluster(bench)
    first = members[0]
    # Kill rather than stop them, so that no follower takes over briefly and the leader's Raft log stays the longest.
    for member in members[1:]:
        member.kill()
    assert first.wait_exit() == 1, first.describe()
    first.as_single()
    produce_until(first, offline_head(first).height + 3)
    pin(members, first)
    start_pinned(members, first)
    assert first.wait_exit() == 1, first.describe()
    assert first.log_has(LEADING)
    # As with a foreign signer, the leadership may be lost before the reason is logged.
    assert first.log_has("ahead of raft") or first.log_has(LOST), first.describe()
    assert not first.log_has("produced block"), first.describe()


def test_follower_ahead_of_a_fork_exits(bench: Bench) -> None:
    """If the member with the true chain joins after the fork, it is the one that exits."""
    first = bench.sequencer()
    old = produce_until(first, 3)
    members = members_of(bench, first, 3)
    true_head = produce_until(first, old.height + 5)
    stale = members[1]
    pin(members, stale)
    # The fork must stay below the true head until the true member has received it and compared it with its store.
    stale.write_config(node={"block_time": "1500ms"})
    first.write_config(raft={"send_timeout": "3s"})
    seal(first)
    stale.start()
    members[2].start()
    stale.wait_height(old.height + 1)
    first.start()
    assert first.wait_exit() == 1, first.describe()
    assert first.log_has("local state diverged from raft at height") or first.log_has("header hash mismatch"), (
        first.describe()
    )
    assert offline_head(first) == true_head
