# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The first leader of a new cluster exits before the cluster has produced a block."""

from __future__ import annotations

import subprocess
import threading
import types

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import first_leader as _first_leader
from tests.unit.plugins.module_utils.handover.fake_cluster import Chain, Node, machine, member


class FirstLeader:
    """A first leader whose process has exited since the handover last polled it."""

    def __init__(self, directory, monkeypatch, *, proposed):
        settings = member(directory)
        self.node, self.asked = Node(Chain(), settings), []
        self.machine = machine(settings, self.node)
        monkeypatch.setattr(_first_leader, "newest_block", lambda *_where: proposed)
        monkeypatch.setattr(election, "most_advanced", lambda others: max(others))
        monkeypatch.setattr(election, "lead", lambda own, others, again: self.asked.append((own[0], again)) or again)
        monkeypatch.setattr(threading, "Thread", lambda *, target, daemon: types.SimpleNamespace(start=target))
        with subprocess.Popen(["sleep", "600"]) as process:
            self.node.pid = process.pid
            for _poll in range(3):
                self.machine.first_leader.keep_leading()
            assert (self.restarts, self.asked) == (0, []), "while it runs"
            process.kill()

    @property
    def restarts(self):
        return sum(command.startswith("systemctl restart") for command in self.node.commands)


@pytest.fixture
def first_leader(tmp_path, monkeypatch):
    return lambda **given: FirstLeader(tmp_path, monkeypatch, **given)


def test_leader_that_sent_no_block_is_restarted_up_to_three_times(first_leader):
    leader = first_leader(proposed=0)
    for _poll in range(10):
        leader.machine.first_leader.keep_leading()
    assert leader.restarts == 3
    assert "stood" in leader.machine.marks
    assert leader.asked == [("127.0.0.1", True)] * 3


def test_leader_that_sent_a_block_stays_stopped_and_another_member_leads(first_leader):
    """Its store may lack that block, and it would sign a second one at this height."""
    leader = first_leader(proposed=21)
    for _poll in range(10):
        leader.machine.first_leader.keep_leading()
    assert leader.restarts == 0
    assert leader.asked == [("127.0.0.3", True)]
