# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The first leader's unit gets an answer only while another member really leads."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import early_start
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_store import Newest, RaftStoreError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import ANSWERED, ASKED

OWN_TERM = 4


@pytest.fixture
def answer(tmp_path, monkeypatch):
    """Return what the unit is answered; ``leaders`` has whom each other member hears from, and its term."""

    def call(asked=f"{ASKED}\n", log=None, **leaders):
        def member(address):
            if address not in leaders:
                raise RaftProbeError(f"{address} cannot be reached")
            return leaders[address]

        def has_leader(address, leader, leader_address, **_how):
            assert leader_address == f"{leader}:5001"
            return member(address)[0] in ("", leader)

        def newest_term(_path):
            if log:
                raise log
            return Newest(OWN_TERM)

        monkeypatch.setattr(early_start, "newest_term", newest_term)
        monkeypatch.setattr(early_start, "ask", lambda each, **_how: RaftMember(each, f"{each}:5001", member(each)[1]))
        monkeypatch.setattr(early_start, "has_leader", has_leader)
        monkeypatch.setattr(early_start, "has_no_leader", lambda address, _member, **_how: member(address)[0] == "")
        question = tmp_path / "start"
        if asked is not None:
            question.write_text(asked)
        said = early_start.answer(str(question), "", ["b", "c"])
        written = question.read_text() if question.exists() else None
        assert bool(said) is (written != asked)
        return written

    return call


def test_a_unit_that_asks_is_answered_as_soon_as_another_member_leads(answer):
    assert answer(b=("b", OWN_TERM + 1), c=("b", OWN_TERM + 1)) == f"{ANSWERED}\n"
    assert answer(c=("c", OWN_TERM + 1)) == f"{ANSWERED}\n", "b is away"
    assert answer(b=("b", OWN_TERM)) == f"{ANSWERED}\n", "this member has followed b"


@pytest.mark.parametrize(
    "members",
    [
        {"b": ("a", OWN_TERM), "c": ("a", OWN_TERM)},
        {"b": ("", OWN_TERM + 1), "c": ("", OWN_TERM + 1)},
        {"b": ("b", OWN_TERM - 1), "c": ("a", OWN_TERM)},
        {"b": ("c", OWN_TERM + 1)},
        {},
        {"b": ("b", OWN_TERM + 1), "log": RaftStoreError("damaged")},
    ],
    ids=["they wait for this one", "an election", "an older leader", "hearsay", "nobody is there", "no term"],
)
def test_otherwise_the_unit_goes_on_waiting(answer, members):
    assert answer(**members) == f"{ASKED}\n"


def test_nobody_is_asked_for_a_node_that_does_not_wait(answer):
    for asked in (None, "", f"{ANSWERED}\n"):
        assert answer(asked=asked, b=("b", OWN_TERM + 1)) == asked
