# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a member's Raft port responds to the collection's messages, and how they affect the member."""

from __future__ import annotations

import signal

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import (
    RaftMember,
    RaftProbeError,
    RaftTimeoutError,
    check_running,
    encode_message,
    has_leader,
    has_no_leader,
    query_member,
    retrigger_election,
    trigger_election,
)
from lab.retries import count_attempts

from .cluster import (
    BOOTSTRAPPED,
    PATIENT,
    clear_raft_state,
    members_of,
    produce_until,
    running_cluster,
    seal,
    send_early,
    wait_bootstrapped,
)
from .node import Bench, Node

TIMEOUT_NOW = 3


def three_patient_members(bench: Bench) -> list[Node]:
    """Return three members with equal stores, none of which stands for election within a test."""
    first = bench.sequencer()
    produce_until(first, 3)
    members = members_of(bench, first, 3)
    for member in members:
        member.as_member(members, PATIENT)
    return members


def test_probe_returns_id_term_and_last_index_without_side_effects(bench: Bench) -> None:
    member = three_patient_members(bench)[0]
    seal(member)
    member.start()
    wait_bootstrapped(member)
    expected = RaftMember("node-1", member.raft_addr, term=1, last_index=1)
    assert [query_member(member.raft_addr) for _each in range(3)] == [expected] * 3
    assert member.stop() == 0


def test_only_a_running_member_closes_a_connection_without_a_request(bench: Bench) -> None:
    member = three_patient_members(bench)[0]
    seal(member)
    member.start()
    wait_bootstrapped(member)
    check_running(member.raft_addr, timeout=20)
    assert not member.log_has("failed to decode")

    def is_frozen() -> bool | None:
        try:
            check_running(member.raft_addr)
        except RaftTimeoutError:
            return True
        return None

    member.signal(signal.SIGSTOP)
    try:
        member.wait("it no longer closes connections", is_frozen)
    finally:
        member.signal(signal.SIGCONT)
    assert query_member(member.raft_addr, timeout=20).term == 1


def test_probe_is_safe_before_bootstrap(bench: Bench) -> None:
    member = three_patient_members(bench)[0]
    member.start()

    def answer() -> RaftMember | None:
        try:
            return query_member(member.raft_addr, asker="node-2", asker_address="127.0.0.1:1")
        except RaftProbeError:
            return None

    member.wait("it has written its membership", lambda: (found := answer()) and found.last_index == 1)
    member.wait_log(BOOTSTRAPPED)


def test_election_request_before_bootstrap_breaks_a_member(bench: Bench) -> None:
    """This is why ``trigger_election`` checks the membership first."""
    member = three_patient_members(bench)[0]
    # If this process does not get the CPU in time, the node wins the race.
    for _attempt in count_attempts("the bootstrap race", 10):
        member.start()
        send_early(member, encode_message(TIMEOUT_NOW, {}))
        member.wait("it is a member, or lost", lambda: member.log_has(BOOTSTRAPPED) or not member.alive, running=False)
        if not member.log_has(BOOTSTRAPPED):
            break
        member.stop()
        clear_raft_state(member)
    assert member.wait_exit() == 1
    member.start()
    assert member.wait_exit() == 1, "it does not heal by a restart"
    with pytest.raises(RaftProbeError):
        trigger_election(member.raft_addr)


def test_probe_identifies_the_leader_without_side_effects(bench: Bench) -> None:
    members, _head = running_cluster(bench)
    leader, follower, other = members
    before = query_member(follower.raft_addr).term
    assert has_leader(follower.raft_addr, leader.name, leader.raft_addr)
    assert not has_leader(follower.raft_addr, other.name, other.raft_addr)
    assert not has_leader(leader.raft_addr, other.name, other.raft_addr)
    assert not any(has_no_leader(member.raft_addr, other.name) for member in members)
    leader.wait_height(leader.height() + 2)
    assert query_member(follower.raft_addr).term == before


def test_member_without_a_leader_reports_none(bench: Bench) -> None:
    members = three_patient_members(bench)
    seal(members[0])
    members[0].start()
    wait_bootstrapped(members[0])
    assert all(has_leader(members[0].raft_addr, other.name, other.raft_addr) for other in members[1:])
    assert has_no_leader(members[0].raft_addr, members[0].name)
    assert query_member(members[0].raft_addr).term == 1


def test_candidate_restarts_its_election_on_request(bench: Bench) -> None:
    """It would otherwise wait for its election timeout, because a candidate ignores a plain election request."""
    member, *_others = three_patient_members(bench)
    seal(member)
    member.start()
    wait_bootstrapped(member)
    for _time in range(2):
        trigger_election(member.raft_addr)
        assert query_member(member.raft_addr).term == 2
    retrigger_election(member.raft_addr, 3)
    assert query_member(member.raft_addr).term == 4


def test_leader_ignores_a_request_to_restart_the_election(bench: Bench) -> None:
    members, _head = running_cluster(bench)
    leader = members[0]
    before = query_member(leader.raft_addr).term
    retrigger_election(leader.raft_addr, before + 1)
    leader.wait_height(leader.height() + 2)
    assert query_member(leader.raft_addr).term == before
