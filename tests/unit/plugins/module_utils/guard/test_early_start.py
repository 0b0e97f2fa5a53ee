# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The first leader's unit is allowed to start only while another member really leads."""

from __future__ import annotations

import tempfile
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import early_start
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import (
    START_ALLOWED,
    START_REQUESTED,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_store import LogTail, RaftStoreError

OWN_TERM = 4


@pytest.fixture
def is_allowed(tmp_path, monkeypatch):
    """Return whether the unit may start. ``leaders`` has the leader and the term that each other member knows."""

    def call(is_requested=True, log=None, **leaders):
        def member(address):
            if address not in leaders:
                raise RaftProbeError(f"{address} cannot be reached")
            return leaders[address]

        def has_leader(address, leader, leader_address, **_options):
            assert leader_address == f"{leader}:5001"
            return member(address)[0] in ("", leader)

        def newest_term(_path):
            if log:
                raise log
            return LogTail(OWN_TERM)

        monkeypatch.setattr(early_start, "read_tail", newest_term)
        monkeypatch.setattr(
            early_start, "query_member", lambda each, **_options: RaftMember(each, f"{each}:5001", member(each)[1])
        )
        monkeypatch.setattr(early_start, "has_leader", has_leader)
        monkeypatch.setattr(early_start, "has_no_leader", lambda address, _member, **_options: member(address)[0] == "")
        directory = Path(tempfile.mkdtemp(dir=tmp_path))
        if is_requested:
            (directory / START_REQUESTED).touch()
        early_start.poll(GuardConfig("a", "", "", "", ["b", "c"], 1.0, str(directory)))
        return (directory / START_ALLOWED).exists()

    return call


def test_the_start_is_allowed_as_soon_as_another_member_leads(is_allowed):
    assert is_allowed(b=("b", OWN_TERM + 1), c=("b", OWN_TERM + 1))
    assert is_allowed(c=("c", OWN_TERM + 1)), "b is down"
    assert is_allowed(b=("b", OWN_TERM)), "this member has followed b"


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
    ids=["they wait for this one", "an election", "an older leader", "hearsay", "all are down", "no term"],
)
def test_otherwise_the_unit_keeps_waiting(is_allowed, members):
    assert not is_allowed(**members)


def test_no_start_is_allowed_before_it_is_requested(is_allowed):
    assert not is_allowed(is_requested=False, b=("b", OWN_TERM + 1))
