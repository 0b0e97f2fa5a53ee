# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the guard intervenes against a new leader, and when it does not."""

from __future__ import annotations

import itertools
import json
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import leader_check, log_reader, node_queries
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import (
    CLEARED_TERM,
    HAS_LED,
    LOGGED_HEIGHT,
    PRODUCING_TERM,
    UNGUARDED_HEIGHT,
    find_early_block,
    read_height,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import (
    RaftPortClosedError,
    RaftProbeError,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_store import LogBusyError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.module_utils.guard.fake_member import KILLED, PID, FakeMember
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of, write_snapshot, write_vote

KILLED_AT_LAST_MOMENT = [(0.85, KILLED), (0.85, "node-2:1 asked")]
QUORUM = {"node-2:1": 4, "node-3:1": 4}
TIMEOUT, REFUSED = RpcError("timeout", "no answer"), RpcError("refused", "closed")
LACKS_BLOCK = "This member is the leader at height 204, but its Raft log already has block 205."
UNREADABLE = "This member is the leader, but its Raft log cannot be read."
ASKED = "node-2:1 was asked to take over leadership."


@pytest.fixture
def member(fake_clock, tmp_path, monkeypatch):
    return FakeMember(fake_clock, tmp_path, monkeypatch)


@pytest.fixture
def unreadable(member, caplog):
    """A member whose log cannot be read, and whose peers are a quorum."""
    member.is_log_readable, member.others = False, dict(QUORUM)
    member.write()
    member.guard.poll()
    caplog.clear()
    return member


def unguarded_height(member):
    return read_height(str(member.directory), UNGUARDED_HEIGHT)


def alert(reason, height):
    return f"ALERT: {reason} There may be two blocks at height {height}. Run the verify playbook to check for a fork."


# Members that are left alone


@pytest.mark.parametrize("height", [205, 206])
def test_a_leader_that_has_every_block_is_left_alone_after_one_query(member, height, caplog):
    member.height = height
    assert member.elect() == [] == caplog.messages
    assert (member.rpc_queries, member.searches, member.pre_votes) == (1, 0, 0)


def test_a_follower_is_left_alone_after_one_query(member):
    assert member.elect("node-2") == []
    assert member.rpc_queries == 1


@pytest.mark.parametrize("rpc_error", [None, TIMEOUT])
def test_a_member_of_another_cluster_is_left_alone(member, rpc_error):
    member.node_id, member.rpc_error = "node-1-2", rpc_error
    assert member.elect("node-1-2") == []
    assert (member.rpc_queries, member.pre_votes) == (1, 0)


def test_a_node_without_a_raft_log_is_not_queried(member):
    member.run()
    member.log.unlink()
    member.rpc_queries = 0
    member.run()
    assert member.rpc_queries == 0


@pytest.mark.parametrize("rpc_error", [None, TIMEOUT])
def test_the_first_leader_of_a_new_cluster_is_left_alone(member, rpc_error, caplog):
    member.earlier, member.height, member.rpc_error = [], 0, rpc_error
    member.write()
    assert member.elect() == []
    member.sign(1)
    assert member.run() == [] == caplog.messages


@pytest.mark.parametrize("delay_s", [0, 0.04])
def test_no_intervention_if_ev_node_adds_the_missing_block_itself(member, delay_s):
    member.others = dict(QUORUM)
    member.elect(seconds=0.4)
    member.clock.sleep(delay_s)
    member.height = 205
    assert member.run() == []


def test_a_leader_passes_as_soon_as_ev_node_has_added_the_missing_block(member):
    """A stall at the last moment must not decide."""
    member.elect(seconds=0.1)
    member.height = 205
    member.run(0.05)
    member.rpc_error = TIMEOUT
    assert member.run() == []


@pytest.mark.parametrize("times_s", [[60], [0.04] * 99], ids=["one request is dropped", "every response is slow"])
def test_a_slow_response_does_not_kill_a_complete_leader_of_a_fast_chain(member, times_s):
    member.start(0.1)
    member.run()
    member.height, member.response_times_s = 205, iter(times_s)
    assert member.elect() == []
    assert read_height(str(member.directory), CLEARED_TERM) == 3


def test_a_leader_is_cleared_once_its_follower_role_has_ended_and_producing_after_its_block(member):
    def read_terms():
        member.run(20)
        return [read_height(str(member.directory), name) for name in (CLEARED_TERM, PRODUCING_TERM)]

    member.height, member.has_follower_role = 205, True
    member.elect()
    assert read_terms() == [0, 2]
    member.has_follower_role = False
    assert read_terms() == [3, 2]
    member.sign(206)
    assert read_terms() == [3, 3]
    member.elect("node-2")
    assert member.guard.led_term == 3


# A leader that lacks a block


def test_leadership_goes_to_the_longest_log_if_the_others_are_a_quorum(member, caplog):
    member.others = {"node-2:1": 5, "node-3:1": 4}
    assert member.elect() == [(0.5, "node-2:1 asked")]
    assert caplog.messages == [f"event=election {LACKS_BLOCK} {ASKED}"]
    assert member.elections == [(3, -0.5)], "without a delay"
    member.others = {"node-2:1": 4, "node-3:1": 5}
    assert member.elect() == [(0.5, "node-3:1 asked")]


@pytest.mark.parametrize("height", [204, 203, 1, 0])
@pytest.mark.parametrize("third", [0, 3], ids=["a member is down", "a member lacks the first entry"])
def test_the_node_is_killed_before_its_first_block_if_the_others_are_no_quorum(member, height, third, caplog):
    member.height, member.others["node-3:1"] = height, third
    assert member.elect() == KILLED_AT_LAST_MOMENT
    assert caplog.messages == [f"event=election {LACKS_BLOCK.replace('204', str(height))} The node was killed. {ASKED}"]
    assert unguarded_height(member) == 0


def test_the_process_is_found_once_and_before_the_last_moment(member):
    member.elect(seconds=0.05)
    assert member.searches == 1
    member.run()
    assert (member.searches, member.killed_pids) == (1, [PID])


def test_the_node_is_killed_if_the_leadership_transfer_fails(member):
    member.others, member.do_transfers_work = dict(QUORUM), False
    assert member.elect() == [(0.5, "node-2:1 asked"), (0.85, KILLED), (0.85, "node-3:1 asked")]


@pytest.mark.parametrize("index", [0, 3])
def test_the_node_is_killed_if_no_member_has_its_first_entry(member, index, caplog):
    member.others = dict.fromkeys(member.others, index)
    assert member.elect() == [(0.85, KILLED)]
    assert caplog.messages == [f"event=election {LACKS_BLOCK} The node was killed."]


@pytest.mark.parametrize("restarts", [False, True])
def test_the_node_is_killed_however_often_it_is_elected(member, restarts):
    for _term in range(30):
        if restarts:
            member.start()
        assert member.elect(seconds=1) == KILLED_AT_LAST_MOMENT
    assert unguarded_height(member) == 0


@pytest.mark.parametrize("fault", ["damaged record", "unwritable record", "full disk"])
def test_the_node_is_killed_whatever_happens_to_the_files_of_the_guard(member, fault, monkeypatch):
    if fault == "damaged record":
        (member.directory / "ended.json").write_text("{")
    elif fault == "unwritable record":
        (member.directory / "ended.json").mkdir()
    else:
        monkeypatch.setattr(leader_check, "write_atomic", mock.Mock(side_effect=HaError("the disk is full")))
    assert member.elect() == KILLED_AT_LAST_MOMENT


@pytest.mark.parametrize(
    ("members", "holders", "first_action"),
    [(2, 1, KILLED), (4, 2, KILLED), (4, 3, "node-2:1 asked"), (5, 2, KILLED), (5, 3, "node-2:1 asked")],
)
def test_a_quorum_is_a_majority_of_all_members(member, members, holders, first_action):
    member.others = {f"node-{number + 2}:1": 4 * (number < holders) for number in range(members - 1)}
    member.start()
    assert member.elect()[0][1] == first_action


def test_the_highest_block_counts_and_not_the_last_one(member):
    member.earlier, member.height = [204, 205, 203], 204
    member.write()
    assert member.elect() == KILLED_AT_LAST_MOMENT


def test_a_block_that_raft_has_truncated_does_not_count(member):
    assert member.elect()
    member.earlier = [203, 204]
    assert member.elect() == []


def test_a_barrier_in_the_log_kills_the_node_at_once(member):
    """The successor is asked only when it has had the time to become a follower."""
    member.others, member.has_follower_role = dict(QUORUM), True
    member.elect(seconds=0.1)
    member.write(entry(4, term=3))
    assert member.run() == [(0.15, KILLED), (0.15, "node-2:1 asked")]
    assert member.elections == [(3, 0.45)]


def test_the_guard_waits_while_the_node_has_its_follower_role(member):
    member.has_follower_role, member.others, member.do_transfers_work = True, dict(QUORUM), False
    assert member.elect(seconds=20) == []
    member.has_follower_role = False
    assert member.run()[:2] == [(20.05, "node-2:1 asked"), (20.8, KILLED)]


def test_a_slow_response_of_a_node_with_its_follower_role_is_no_reason_to_kill(member):
    member.has_follower_role = True
    member.state = lambda: member.clock.sleep(1) or {"height": 204}
    assert member.elect() == []


def test_a_former_follower_that_has_fetched_its_blocks_leads(member):
    member.has_follower_role, member.height = True, 150
    member.elect()
    member.has_follower_role, member.height = False, 205
    assert member.run() == []


def test_a_guard_that_was_delayed_assumes_that_the_first_block_is_due(member):
    member.guard.poll()
    member.begin_term()
    member.clock.sleep(5)
    assert member.run()[0] == (5.05, KILLED)


def test_a_guard_that_starts_between_an_election_and_its_first_block_kills_at_once(member):
    member.begin_term()
    member.start()
    assert member.run()[0] == (0.05, KILLED)


@pytest.mark.parametrize(
    ("block_time_s", "intervals_s", "actions"),
    [
        (0.1, (0.025, 0.005), [(0.09, KILLED)]),
        (0.3, (0.05, 0.015), [(0.2, "node-2:1 asked"), (0.29, KILLED)]),
        (10, (0.05, 0.05), [(4.55, "node-2:1 asked"), (8.05, KILLED)]),
    ],
)
def test_the_timing_follows_the_block_time(member, block_time_s, intervals_s, actions):
    """The first block comes 50 ms and one block time after the election at the earliest."""
    member.others, member.do_transfers_work = dict(QUORUM), False
    member.start(block_time_s)
    idle_s = member.guard.interval_s
    member.elect(seconds=idle_s)
    assert (idle_s, member.guard.interval_s) == pytest.approx(intervals_s)
    assert member.run(2 * block_time_s)[:-1] == actions


def test_the_time_in_which_the_log_was_busy_counts_towards_the_last_moment(member):
    member.elect(seconds=0)
    with mock.patch.object(log_reader, "scan", side_effect=LogBusyError("busy")):
        member.run(0.5)
    assert member.run() == KILLED_AT_LAST_MOMENT


@pytest.mark.parametrize(("height", "at_risk"), [(150, 151), (204, 205), (None, 205)])
def test_a_failed_kill_is_retried_with_one_alert_and_one_election(member, height, at_risk, caplog):
    member.is_killable, member.height, member.rpc_error = False, height, None if height else TIMEOUT
    assert member.elect(seconds=1) == [(0.85, "node-2:1 asked")]
    (record,) = caplog.records
    assert record.levelname == "ERROR"
    assert record.message.endswith(alert(f"was not found or could not be killed. {ASKED}", at_risk)[7:])
    assert unguarded_height(member) == at_risk
    assert member.killed_pids == [PID] * 4
    assert member.searches == 4, "the process may have changed"
    member.is_killable = True
    assert member.run()[1] == (1.05, KILLED)
    assert len(member.killed_pids) == 5


# A silent RPC port


def test_a_node_that_drops_a_request_when_it_becomes_the_leader_is_asked_again(member):
    member.height = 205
    with mock.patch.object(member, "raft_node", return_value=None):
        member.elect(seconds=0.7)
    assert member.run() == []
    assert member.rpc_queries == 1


def test_a_silent_node_is_killed_if_its_raft_port_proves_that_it_leads(member, caplog):
    member.rpc_error, member.others = TIMEOUT, dict(QUORUM)
    assert member.elect() == KILLED_AT_LAST_MOMENT
    reason = "This member is the leader and does not report its height, so it may lack block 205."
    assert caplog.messages == [f"event=election {reason} The node was killed. {ASKED}"]
    assert member.pre_votes == 2, "Raft logs a warning for each one"


def test_a_silent_node_may_lack_even_the_first_block(member):
    member.rpc_error, member.earlier = TIMEOUT, [1]
    member.write()
    assert member.elect() == KILLED_AT_LAST_MOMENT


@pytest.mark.parametrize("leader", ["node-2", None])
def test_a_silent_node_that_does_not_lead_is_left_alone(member, leader):
    member.rpc_error = TIMEOUT
    assert member.elect(leader) == []
    assert member.rpc_queries == 1


def test_a_silent_node_that_is_in_a_later_term_is_left_alone(member):
    member.rpc_error = TIMEOUT
    member.elect(seconds=0.5)
    member.term += 1
    assert member.run() == []


def test_a_node_that_has_exited_is_not_queried_again(member):
    member.rpc_error, member.raft_error = REFUSED, RaftPortClosedError("closed")
    assert member.elect() == []
    assert member.rpc_queries == 1


@pytest.mark.parametrize("port", ["rpc_error", "raft_error"])
def test_a_frozen_node_is_checked_until_one_of_its_ports_responds(member, port):
    member.rpc_error, member.raft_error = TIMEOUT, RaftProbeError("no answer")
    assert member.elect("node-2", seconds=30) == [], "it has voted for another member"
    member.leader = "node-1"
    setattr(member, port, None)
    assert member.run()[0] == (30.05, KILLED)


@pytest.mark.parametrize("has_vote_file", [True, False])
@pytest.mark.parametrize("block_time_s", [0.1, 0.25, 1])
def test_a_node_that_may_have_won_is_killed_in_time_if_no_port_responds(member, block_time_s, has_vote_file, caplog):
    member.start(block_time_s)
    member.elect(seconds=0)
    member.response_times_s = itertools.repeat(60)
    if not has_vote_file:
        (member.directory / "raft-stable.db").unlink()
    at, event = member.run()[0]
    assert event == KILLED and at < 0.05 + block_time_s
    assert "may be the leader and does not report its height, so it may lack block 205" in caplog.text
    assert (member.directory / HAS_LED).exists(), "the kill is no crash"


@pytest.mark.parametrize(("voted_in", "has_follower_role"), [(2, False), (4, False), (3, True)])
def test_a_node_that_cannot_produce_is_left_alone_if_no_port_responds(member, voted_in, has_follower_role):
    member.elect("node-2", seconds=0)
    member.response_times_s, member.has_follower_role = itertools.repeat(60), has_follower_role
    write_vote(member.directory, voted_in, "node-1:1")
    member.write(entry(4, term=3))
    assert member.run() == []
    assert len(member.pending) == 2 * node_queries.MAX_PENDING


def test_a_slow_refusal_while_the_node_is_down_raises_no_alert(member, caplog):
    """At boot, the guard starts before the node, and the log may end with a term that the node had won."""
    member.begin_term()
    member.rpc_error, member.raft_error, member.is_killable = REFUSED, RaftPortClosedError("closed"), False
    member.find, member.response_times_s = int, itertools.repeat(0.5)
    member.start()
    assert member.run() == [] == caplog.messages


def test_a_known_leader_that_freezes_is_killed(member):
    member.elect(seconds=0.1)
    member.rpc_error, member.raft_error = TIMEOUT, RaftProbeError("no answer")
    assert member.run() == KILLED_AT_LAST_MOMENT


def test_a_closed_rpc_port_postpones_the_last_moment(member):
    """The leader's role begins by opening it."""
    member.rpc_error = REFUSED
    assert member.elect(seconds=15) == []
    member.rpc_error = None
    assert member.run()[0] == (15.8, KILLED)


# A term that has a block


@pytest.mark.parametrize("rpc_error", [None, TIMEOUT])
@pytest.mark.parametrize("height", [205, 150])
def test_a_leader_whose_block_is_not_higher_is_killed(member, height, rpc_error, caplog):
    member.rpc_error = rpc_error
    member.elect(seconds=0)
    member.sign(height)
    assert member.run() == [(0.05, KILLED), (0.05, "node-2:1 asked")]
    reason = f"This member has signed block {height} as the leader, but its Raft log already had block 205."
    assert caplog.messages == [f"event=election {reason} The node was killed. {ASKED}", alert(reason, height)]
    assert (unguarded_height(member), member.killed_pids) == (height, [0])


def test_the_block_of_a_leader_that_has_passed_the_check_is_checked_too(member):
    member.height = 205
    member.elect(seconds=1)
    member.sign(205)
    assert member.run()[0] == (1.05, KILLED)


def test_a_follower_is_not_killed_for_the_block_of_its_leader(member, caplog):
    member.elect("node-2", seconds=0)
    member.sign(205)
    assert member.run() == [] == caplog.messages
    assert (unguarded_height(member), member.rpc_queries) == (0, 1)


def test_a_second_block_is_checked_until_the_node_is_killed_even_if_no_port_responds(member, caplog):
    member.elect(seconds=0)
    member.rpc_error, member.raft_error, member.is_killable = TIMEOUT, RaftProbeError("no answer"), False
    member.sign(205)
    member.run(0.2)
    assert (len(member.killed_pids), len(caplog.messages)) == (4, 1)
    member.is_killable = True
    member.run()
    assert len(member.killed_pids) == 5


@pytest.mark.parametrize(("checked_s", "restarts"), [(0, False), (0, True), (1, False)])
def test_a_higher_block_ends_the_check(member, checked_s, restarts, caplog):
    member.height = 205
    member.elect(seconds=checked_s)
    member.sign(206)
    if restarts:
        member.start()
    assert member.run() == [] == caplog.messages
    assert member.rpc_queries == 1
    assert (member.directory / HAS_LED).exists()


# Snapshots


@pytest.mark.parametrize("is_log_readable", [True, False])
def test_a_leader_that_lacks_the_block_of_a_snapshot_never_produces(member, is_log_readable, caplog):
    member.guard.poll()
    member.height, member.is_log_readable = 205, is_log_readable
    write_snapshot(member.directory, 2, 3, block(227))
    for _term in range(3):
        assert member.elect() == KILLED_AT_LAST_MOMENT
    assert "at height 205, but its Raft log already has block 227" in caplog.text
    member.height = 227
    assert member.elect() == []


def test_an_unreadable_snapshot_does_not_cancel_what_the_log_proves(member):
    write_snapshot(member.directory, 2, 3, b"another format")
    assert member.elect() == KILLED_AT_LAST_MOMENT == member.elect()
    member.height, member.others = 205, dict(QUORUM)
    assert member.elect() == [(0.5, "node-2:1 asked")]
    assert (member.elect(), unguarded_height(member)) == ([], 206)


@pytest.mark.parametrize(
    ("term", "index", "height", "is_killed"),
    [(2, 3, 206, True), (3, 6, 207, True), (3, 6, 206, False), (3, 9, 207, False)],
    ids=["received", "taken after the second block", "of its own block", "taken since the log was read"],
)
def test_a_block_is_compared_with_the_snapshot(member, term, index, height, is_killed):
    member.elect(seconds=0)
    member.sign(206)
    write_snapshot(member.directory, term, index, block(height))
    assert bool(member.run()) is is_killed


# An unreadable log


def test_with_an_unreadable_log_a_slow_election_is_checked_when_it_is_won(unreadable):
    assert unreadable.elect(None, seconds=1) == []
    unreadable.leader = "node-1"
    assert unreadable.run() == [(1.5, "node-2:1 asked")]


@pytest.mark.parametrize("restarts", [False, True])
def test_an_unreadable_log_causes_one_transfer_per_height(unreadable, restarts, caplog):
    assert unreadable.elect() == [(0.5, "node-2:1 asked")]
    assert (caplog.messages, unguarded_height(unreadable)) == ([f"event=election {UNREADABLE} {ASKED}"], 0)
    assert json.loads((unreadable.directory / "ended.json").read_text()) == {"height": 205, "terms": [3]}
    if restarts:
        unreadable.start()
    assert unreadable.elect() == []
    assert caplog.messages[-1] == alert(f"{UNREADABLE} It remains the leader.", 205)
    assert unguarded_height(unreadable) == 205
    unreadable.height = 205
    assert unreadable.elect() == [(0.5, "node-2:1 asked")]
    assert unreadable.searches == 0


@pytest.mark.parametrize("third", [0, 4], ids=["no quorum", "the transfer fails"])
@pytest.mark.parametrize("height", [0, 204])
def test_an_unreadable_log_is_no_reason_to_kill(unreadable, third, height, caplog):
    """A new log format would halt every cluster."""
    unreadable.others["node-3:1"], unreadable.do_transfers_work, unreadable.height = third, False, height
    unreadable.elect(seconds=0.8)
    assert unguarded_height(unreadable) == 0
    unreadable.rpc_queries = 0
    assert unreadable.run() == [(0.5, "node-2:1 asked")] * bool(third)
    assert caplog.messages[-1] == alert(f"{UNREADABLE} It remains the leader.", height + 1)
    assert unreadable.rpc_queries == 1


def test_an_unreadable_log_causes_one_transfer_at_height_0(unreadable):
    unreadable.height = 0
    assert unreadable.elect()
    assert unreadable.elect() == []


def test_with_an_unreadable_log_the_guard_waits_for_the_height(unreadable, caplog):
    unreadable.rpc_error = TIMEOUT
    assert unreadable.elect() == [] == caplog.messages
    unreadable.rpc_error = None
    assert unreadable.run() == [(3.05, "node-2:1 asked")]


def test_with_an_unreadable_log_a_term_that_began_before_the_guard_is_not_checked(unreadable):
    unreadable.begin_term()
    unreadable.start()
    assert unreadable.run() == []
    assert unguarded_height(unreadable) == 0


@pytest.mark.parametrize("record", ["{", "[1]", '{"terms": []}'])
def test_a_damaged_record_counts_as_a_transfer(unreadable, record):
    (unreadable.directory / "ended.json").write_text(record)
    assert unreadable.elect() == []
    assert unguarded_height(unreadable) == 205


def test_no_transfer_without_evidence_if_it_cannot_be_recorded(unreadable, monkeypatch, caplog):
    monkeypatch.setattr(leader_check, "write_atomic", mock.Mock(side_effect=HaError("the disk is full")))
    assert unreadable.elect() == []
    reason = f"{UNREADABLE} The guard cannot save its state: the disk is full. It remains the leader."
    assert caplog.messages == [alert(reason, 205)]


def test_a_log_that_becomes_unreadable_during_a_term_does_not_save_the_leader(member):
    member.elect(seconds=0.1)
    member.is_log_readable = False
    member.write()
    assert member.run() == KILLED_AT_LAST_MOMENT


# The guard's files


@pytest.mark.parametrize("rpc_error", [None, TIMEOUT])
def test_leadership_is_recorded_once_per_term(member, rpc_error):
    member.rpc_error, path = rpc_error, member.directory / HAS_LED
    member.elect("node-2")
    assert not path.exists()
    member.elect(seconds=0.05)
    path.unlink()
    member.run()
    assert not path.exists()
    member.elect()
    assert path.exists()


def test_other_services_can_read_the_files_of_the_guard(unreadable):
    unreadable.elect()
    unreadable.is_log_readable = True
    unreadable.elect()
    names = LOGGED_HEIGHT, HAS_LED, "ended.json"
    assert {(unreadable.directory / name).stat().st_mode & 0o777 for name in names} == {0o644}


# Before and during the cutover


@pytest.fixture
def sealed(member):
    """A host whose Raft log has only the membership."""
    member.earlier, member.term, member.others = [], 1, dict(QUORUM)
    member.log.write_bytes(log_of([entry(5, term=1)], transaction=9))
    member.start()
    return member


def test_a_node_whose_cluster_has_not_started_is_not_queried(sealed):
    """A node without Raft logs a panic for each request for its role."""
    assert (sealed.run(), sealed.rpc_queries, sealed.pre_votes, sealed.searches) == ([], 0, 0, 0)


def test_the_terms_of_the_previous_cluster_do_not_admit_the_first_leader(sealed):
    for name in (CLEARED_TERM, PRODUCING_TERM):
        (sealed.directory / name).write_text("2")
    sealed.run()
    assert [read_height(str(sealed.directory), name) for name in (CLEARED_TERM, PRODUCING_TERM)] == [0, 0]


@pytest.mark.parametrize("rpc_error", [None, TIMEOUT])
def test_the_first_leader_is_left_alone(sealed, rpc_error, caplog):
    sealed.run()
    sealed.term, sealed.leader, sealed.rpc_error = 2, "node-1", rpc_error
    write_vote(sealed.directory, 2, "node-1:1")
    sealed.log.write_bytes(log_of([entry(5, term=1), entry(1, term=2)], transaction=10))
    assert sealed.run() == [] == caplog.messages
    assert read_height(str(sealed.directory), CLEARED_TERM) == 2


@pytest.mark.parametrize(("entries", "events"), [(2, []), (3, [(0.5, "node-2:1 asked")])])
def test_an_unreadable_log_causes_no_transfer_until_it_can_have_a_block(unreadable, entries, events):
    unreadable.earlier = unreadable.earlier[:entries]
    assert unreadable.elect() == events
    assert unguarded_height(unreadable) == (0 if events else 205)


# The block timer


@pytest.mark.parametrize(
    ("leader", "wait_s", "is_early"),
    [("node-1", 0, True), ("node-1", 0.7, True), ("node-1", 1, False), ("node-2", 0, False)],
)
def test_an_early_first_block_is_reported_while_that_leader_leads(member, caplog, leader, wait_s, is_early):
    member.height, member.has_follower_role = 205, True
    member.elect(leader, seconds=2)
    member.has_follower_role = False
    member.run(wait_s)
    member.sign(206)
    assert member.run() == []
    assert bool(find_early_block(str(member.directory))) is is_early is ("needs one block time" in caplog.text)
    member.begin_term("node-3")
    member.sign(207)
    member.run()
    assert find_early_block(str(member.directory)) is None


def test_a_guard_that_was_delayed_reports_no_early_block(member):
    member.height, member.has_follower_role = 205, True
    member.guard.poll()
    member.begin_term()
    member.has_follower_role = False
    member.clock.sleep(1)
    member.guard.poll()
    member.sign(206)
    member.run()
    assert find_early_block(str(member.directory)) is None
