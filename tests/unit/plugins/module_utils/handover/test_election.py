# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_probe

NOT_LISTENING = ("127.0.0.1", 1)
ANSWER = b"\xa0\x84\xa2ID\xa6node-1\xa4Addr\xa1x\xa4Term%c\xa7LastLog"


@pytest.fixture
def raft(serve):
    """Start fake members that record the type of each message they receive."""

    def listen(*, last_index=1, term=0, rises=0):
        asked = []

        def answer(question):
            asked.extend(question[:1])
            return [ANSWER % (term + rises * len(asked)) + bytes([last_index])]

        host, port = serve(reply=answer).address.split(":")
        return (host, int(port)), asked

    return listen


def test_first_leader_stands_for_election_once_a_quorum_listens(raft):
    (own, asked), (other, heard) = raft(), raft()
    assert election.lead(own, [other, NOT_LISTENING])
    assert asked == [0, 0, 3], "its term, its log, then TimeoutNow"
    assert heard == []


@pytest.mark.parametrize("lacking", ["a-quorum", "the-membership"])
def test_without_quorum_or_membership_no_election_is_requested(raft, monkeypatch, lacking):
    monkeypatch.setattr(election, "QUORUM_TIMEOUT_S", 0.2)
    (own, asked), (other, _heard) = raft(last_index=int(lacking == "a-quorum")), raft()
    assert not election.lead(own, [NOT_LISTENING if lacking == "a-quorum" else other, NOT_LISTENING])
    assert 3 not in asked


def test_member_that_started_its_own_election_is_not_asked(raft):
    """It may be the leader by now, and would step down."""
    own, asked = raft(rises=1)
    assert not election.lead(own, [NOT_LISTENING, NOT_LISTENING])
    assert 3 not in asked


@pytest.mark.parametrize(("term", "stands"), [(2, True), (3, False)])
def test_member_stands_again_only_if_no_other_has_meanwhile(raft, term, stands):
    (own, asked), (other, _heard) = raft(term=2), raft(term=term)
    assert election.lead(own, [other, NOT_LISTENING], again=True) is stands
    assert (3 in asked) is stands


def test_ipv6_member_is_queried_at_a_bracketed_address(monkeypatch):
    asked = []
    answer = raft_probe.RaftMember("node-1", "any", 1)
    monkeypatch.setattr(election, "query_member", lambda address, timeout: asked.append(address) or answer)
    election.most_advanced({"a": ("fd00::1", 5001), "b": ("10.0.0.2", 5001)})
    assert asked == ["[fd00::1]:5001", "10.0.0.2:5001"]


def test_member_with_the_longest_log_is_the_successor(raft):
    (behind, _asked), (ahead, _heard) = raft(last_index=4), raft(last_index=5)
    assert election.most_advanced({"a": behind, "b": ahead, "c": NOT_LISTENING}) == "b"
    assert election.most_advanced({"c": NOT_LISTENING}) == ""
