# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An old node that is started outside the unit around the commit, too late for the last check to see it."""

from __future__ import annotations

import os
import signal
import subprocess
import threading

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import record
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import Committed, Frozen
from tests.unit.plugins.module_utils.handover.fake_cluster import (
    TIMEOUT_S,
    Chain,
    Fleet,
    Node,
    machine,
    member,
    mode_of,
    until,
)


@pytest.fixture
def old_node(monkeypatch):
    """Make an old node open the store after the last check, just before the rename."""
    started = []
    write = record.write

    def write_and_start(settings, state, *given):
        write(settings, state, *given)
        if state == record.COMMITTED:
            with open(os.path.join(settings.store_paths[0], "000001.vlog"), "w", encoding="utf-8") as store:
                started.append(subprocess.Popen(["sleep", "600"], stdout=store))

    monkeypatch.setattr(record, "write", write_and_start)
    yield started
    for process in started:
        process.kill()
        process.wait()


def test_old_node_is_killed_before_the_commit_is_announced(tmp_path, old_node):
    settings = member(tmp_path / "node-1", "node-1", to="cluster")
    host = machine(settings, Node(Chain(), settings))
    os.makedirs(settings.folder)
    frozen = host.freezer.freeze(threading.Event())
    assert isinstance(frozen, Frozen), frozen
    host.freezer.stopping.result(TIMEOUT_S)
    assert host.commit(frozen.n, frozen.hash) == Committed()
    assert mode_of(settings) == "raft"
    (process,) = old_node
    assert process.wait(TIMEOUT_S) == -signal.SIGKILL


def test_old_node_is_killed_after_a_restart_that_preceded_the_check(tmp_path, old_node):
    fleet = Fleet(tmp_path)
    fleet.hold("node-1", "end_old_nodes")

    async def meanwhile():
        await until(lambda: mode_of(fleet.settings["node-1"]) == "raft")
        await fleet.kill("node-1")
        assert old_node[0].poll() is None and fleet.modes() == ["raft", "follower", "follower"]
        fleet.begin("node-1")
        await until(lambda: "raft" in fleet.modes()[1:])
        assert old_node[0].wait(TIMEOUT_S) == -signal.SIGKILL

    fleet.run(meanwhile)
    assert fleet.modes() == ["raft"] * 3 and fleet.chain.violations == []
