# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clean up what a former cluster has left on a host."""

from __future__ import annotations

import os

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import launch
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import seal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import leave as _leave
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import journal
from tests.unit.plugins.module_utils.handover.fake_cluster import KEY, Chain, Node, member, mode_of


@pytest.fixture
def settings(tmp_path):
    """A member that missed the rollback: it is still in Raft mode, and waits for the handover's result."""
    return member(tmp_path, "node-2", to="single")


def leave(settings, node, **how):
    places = {"config_dir": settings.config_dir, "state_dir": settings.state_dir}
    host = Member(
        {"unit": settings.unit, "user": None, "group": None},
        {"raft_dir": settings.raft_dir},
        "node-2",
        "run-2",
        **places,
    )
    return _leave.leave(host, run=node, **how)


def test_nothing_of_the_old_cluster_is_left(settings):
    node = Node(Chain(), settings)
    launch.start(settings, KEY, run=node)
    predicted = leave(settings, node, check=True)
    assert (node.runs_as, os.listdir(settings.raft_dir)) == ("raft", ["raft-log.db"]), "check mode changes nothing"
    assert leave(settings, node) == predicted and len(predicted) == 4
    assert (node.runs_as, mode_of(settings), os.listdir(settings.raft_dir)) == ("follower", "follower", [])
    assert not os.path.exists(settings.folder)
    assert not seal.sealed_state(settings.state_dir, settings.unit, settings.raft_dir).ok
    assert journal(settings.journal)[-1]["changes"] == predicted
    assert leave(settings, node) == []


def test_the_single_sequencer_is_not_restarted(tmp_path):
    settings = member(tmp_path)
    node = Node(Chain(), settings)
    assert leave(settings, node)
    assert node.starts == [("single", 20)] and node.runs_as == "single"


def test_a_directory_with_foreign_files_is_not_emptied(settings, tmp_path):
    (tmp_path / "raft" / "thesis.txt").write_text("x")
    with pytest.raises(HaError, match=r"thesis\.txt"):
        leave(settings, Node(Chain(), settings))
    assert (tmp_path / "raft" / "thesis.txt").exists()
