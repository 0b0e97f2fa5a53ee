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
    """Start members that write down which kind of message they got."""

    def listen(*, last_index=1, term=0, rises=0):
        asked = []

        def answer(question):
            asked.extend(question[:1])
            return [ANSWER % (term + rises * len(asked)) + bytes([last_index])]

        host, port = serve(reply=answer).address.split(":")
        return (host, int(port)), asked

    return listen


def test_the_first_leader_stands_as_soon_as_a_quorum_listens(raft):
    (own, asked), (other, heard) = raft(), raft()
    assert election.lead(own, [other, NOT_LISTENING])
    assert asked == [0, 0, 3], "its term, its log, then TimeoutNow"
    assert heard == []


@pytest.mark.parametrize("lacking", ["a-quorum", "the-membership"])
def test_without_it_the_members_are_left_to_their_time_outs(raft, monkeypatch, lacking):
    monkeypatch.setattr(election, "QUORUM_TIMEOUT_S", 0.2)
    (own, asked), (other, _heard) = raft(last_index=int(lacking == "a-quorum")), raft()
    assert not election.lead(own, [NOT_LISTENING if lacking == "a-quorum" else other, NOT_LISTENING])
    assert 3 not in asked


def test_a_member_that_has_stood_by_itself_is_not_asked(raft):
    """It may lead by now, and would step down."""
    own, asked = raft(rises=1)
    assert not election.lead(own, [NOT_LISTENING, NOT_LISTENING])
    assert 3 not in asked


@pytest.mark.parametrize(("term", "stands"), [(2, True), (3, False)])
def test_a_member_stands_again_only_where_nobody_else_has_meanwhile(raft, term, stands):
    (own, asked), (other, _heard) = raft(term=2), raft(term=term)
    assert election.lead(own, [other, NOT_LISTENING], again=True) is stands
    assert (3 in asked) is stands


def test_a_member_at_an_ipv6_address_is_asked_there(monkeypatch):
    asked = []
    answer = raft_probe.RaftMember("node-1", "any", 1)
    monkeypatch.setattr(election, "query_member", lambda address, timeout: asked.append(address) or answer)
    election.most_advanced({"a": ("fd00::1", 5001), "b": ("10.0.0.2", 5001)})
    assert asked == ["[fd00::1]:5001", "10.0.0.2:5001"]


def test_the_member_with_the_longest_log_takes_a_leaders_place(raft):
    (behind, _asked), (ahead, _heard) = raft(last_index=4), raft(last_index=5)
    assert election.most_advanced({"a": behind, "b": ahead, "c": NOT_LISTENING}) == "b"
    assert election.most_advanced({"c": NOT_LISTENING}) == ""
